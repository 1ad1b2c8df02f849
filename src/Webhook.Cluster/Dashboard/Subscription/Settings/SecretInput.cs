using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>The model of a write-only secret, which can be kept, replaced or removed.</summary>
/// <param name="name">The header's name; empty for a newly added header.</param>
/// <param name="isSet">Whether a value is stored.</param>
public sealed class SecretInput(string name, bool isSet)
{
    /// <summary>The <see cref="Name"/> of the OAuth client secret's input.</summary>
    internal const string ClientSecret = "Client secret";

    public string Name { get; set; } = name;

    /// <summary>Whether a value is stored.</summary>
    public bool IsSet { get; private set; } = isSet;

    /// <summary>Whether the stored value is marked for removal.</summary>
    public bool IsRemoved { get; set; }

    /// <summary>The value that the user entered.</summary>
    public string Value { get; set; } = "";

    /// <summary>Whether a restored draft may lack a value that the user had entered. The user can clear this.</summary>
    public bool IsOmitted { get; set; }

    public bool IsUndecided => IsOmitted && !Change.IsGiven;

    public string KeepLabel => IsSet ? "Keep current" : "Leave blank";

    /// <summary>Why the form cannot be saved; null if it can.</summary>
    public string? Problem => IsUndecided ? $"Enter the value again, or choose “{KeepLabel}”." : null;

    /// <summary>The change to apply: keep, replace or remove.</summary>
    public Optional<Secret> Change =>
        IsRemoved ? new Optional<Secret>(true, null)
        : InvisibleCharacters.Trim(Value).Length > 0 ? new Secret(Value)
        : default(Optional<Secret>);

    /// <summary>The current input as a draft.</summary>
    public HeaderDraft Draft => new(Name, IsSet, IsRemoved, IsEdited: IsOmitted || Value.Length > 0);

    /// <summary>An error or warning about the entered value, or null.</summary>
    public string? Warning
    {
        get
        {
            if (Change.Value is not { } value)
            {
                return null;
            }

            // All secrets have the same validation rules, but their warnings differ.
            var change = SettingsRules.Trim(SettingsChange.None with { Authorization = value });
            return SettingsRules.CheckSecrets(change)?.Detail ?? SettingsWarnings.For(
                Name.Trim() switch
                {
                    "Authorization" => change,
                    ClientSecret =>
                        SettingsChange.None with { OAuth = OAuthChange.None with { ClientSecret = change.Authorization } },
                    var header => SettingsChange.None with
                    {
                        Headers = HeaderCollection.None.With(
                            header.Length > 0 ? header : "this header", change.Authorization.Value),
                    },
                },
                DateTimeOffset.UtcNow);
        }
    }

    /// <summary>Records that another user has set or removed the stored value.</summary>
    public void SetStored(bool isStored)
    {
        IsSet = isStored;
        IsRemoved &= isStored;
    }

    /// <summary>Collects the edited headers. A header that is removed and added again gets its new value.</summary>
    internal static Optional<HeaderCollection> ToHeaders(IEnumerable<SecretInput> inputs)
    {
        var headers = inputs.Where(input => input.Change.IsGiven).OrderByDescending(input => input.IsRemoved)
            .Aggregate(HeaderCollection.None, (all, input) => all.With(input.Name.Trim(), input.Change.Value));
        return headers.Count > 0 ? headers : default(Optional<HeaderCollection>);
    }

    public static SecretInput From(HeaderDraft draft)
    {
        ArgumentNullException.ThrowIfNull(draft);
        return new(draft.Name, draft.IsSet) { IsRemoved = draft.IsRemoved, IsOmitted = draft.IsEdited };
    }
}
