namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>Unsaved input of a <see cref="SelectionForm"/>. It has only edits, so that it undoes no colleague's change.</summary>
public sealed record SelectionDraft
{
    public IReadOnlyDictionary<string, bool> Ticks { get; init; } = new Dictionary<string, bool>();

    public bool RemovesList { get; init; }

    public IReadOnlyDictionary<string, FilterDraft> Filters { get; init; } = new Dictionary<string, FilterDraft>();

    public IReadOnlyDictionary<string, string> Transformations { get; init; } = new Dictionary<string, string>();

    /// <summary>The settings that the form started from.</summary>
    public SettingsBaseline? Baseline { get; init; }

    /// <summary>The generation that the input is meant for.</summary>
    public int Generation { get; init; }
}

/// <summary>A filter's choice, and the text of each choice that has a field.</summary>
public sealed record FilterDraft(FilterKind Kind, string Score, string Lessons, string Custom);
