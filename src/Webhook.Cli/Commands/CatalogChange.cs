using System.Text.Encodings.Web;
using System.Text.Json;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Cli;

/// <summary>The difference between a node's catalog and a folder of new examples, and its effect on subscriptions.</summary>
internal sealed class CatalogChange
{
    private readonly Dictionary<string, byte[]> _current;
    private readonly Dictionary<string, byte[]> _proposed;
    private readonly INodeHost _host;

    /// <summary>Many customers have the same expression.</summary>
    private readonly Dictionary<(string Type, string Field, string Text), IReadOnlyList<ExampleFinding>> _findings = [];

    /// <param name="catalog">The API's list of event types.</param>
    /// <param name="proposed">The new examples by type.</param>
    /// <param name="host">Evaluates the expressions.</param>
    public CatalogChange(JsonElement catalog, IReadOnlyDictionary<string, byte[]> proposed, INodeHost host)
    {
        // Both sides are written again, so that they do not differ only in their escapes.
        _current = catalog.GetProperty("event_types").EnumerateArray().ToDictionary(
            entry => entry.GetProperty("type").GetString()!, entry => Write(entry.GetProperty("example")));
        _current.Remove(EventType.Lesson);
        _proposed = proposed.ToDictionary(entry => entry.Key, entry => Write(JsonElement.Parse(entry.Value)));
        _host = host;
        Added = [.. _proposed.Keys.Except(_current.Keys)];
        Changed = [.. _proposed.Keys.Except(Added).Where(type => !_current[type].SequenceEqual(_proposed[type]))];
    }

    public IReadOnlyList<string> Added { get; }

    public IReadOnlyList<string> Changed { get; }

    /// <param name="subscriptions">Rows of an export.</param>
    /// <param name="unanswered">The ids that are missing from the export.</param>
    public CatalogReport Check(IEnumerable<JsonElement> subscriptions, IReadOnlyList<string> unanswered)
    {
        List<SubscriptionFinding> findings = [];
        var checkedCount = 0;
        foreach (var row in subscriptions.Select(row => row.Deserialize<Row>(CatalogReport.Json)!).Where(row => !row.Cancelled))
        {
            var expressions = ListExpressions(row.Selection).ToList();
            checkedCount += expressions.Count > 0 ? 1 : 0;
            findings.AddRange(
                from expression in expressions
                from finding in Compare(expression)
                select new SubscriptionFinding(row.Id, expression.Type, expression.Field, finding.Kind, finding.Detail));
        }

        return new CatalogReport(findings, checkedCount, Changed, Added, [.. _current.Keys.Except(_proposed.Keys)], unanswered);
    }

    private static byte[] Write(JsonElement example) => JsonSerializer.SerializeToUtf8Bytes(example, CatalogReport.Json);

    /// <summary>New events never meet the expressions of an unselected type.</summary>
    private IEnumerable<(string Type, string Field, string Text)> ListExpressions(TypeSelection selection)
    {
        foreach (var type in Changed.Where(selection.Selects))
        {
            var (filter, transformation) = selection.For(type);
            if (filter is not null)
            {
                yield return (type, TypeExpressions.FilterField, filter);
            }

            if (transformation is not null)
            {
                yield return (type, TypeExpressions.TransformationField, transformation);
            }
        }
    }

    private IReadOnlyList<ExampleFinding> Compare((string Type, string Field, string Text) expression)
    {
        if (!_findings.TryGetValue(expression, out var findings))
        {
            var (type, field, text) = expression;
            findings = _host.CompareExamples(text, field == TypeExpressions.FilterField, _current[type], _proposed[type]);
            _findings[expression] = findings;
        }

        return findings;
    }

    private sealed record Row(
        string Id, bool Cancelled, string[]? EventTypes, string? Filter, string? Transformation,
        Dictionary<string, TypeExpressions>? Expressions)
    {
        public TypeSelection Selection => new(EventTypes is null ? null : [.. EventTypes], Filter, Transformation, Expressions);
    }
}

/// <summary>The JSON output of <c>event types check</c>.</summary>
/// <param name="Findings">In the order of the subscriptions' ids.</param>
/// <param name="Checked">How many subscriptions have an expression for a changed type.</param>
/// <param name="ChangedTypes">The types whose examples differ.</param>
/// <param name="NewTypes">The types that only the folder has.</param>
/// <param name="MissingTypes">The types that only the node's catalog has.</param>
/// <param name="Unanswered">The subscriptions that timed out, and so were not checked.</param>
internal sealed record CatalogReport(
    IReadOnlyList<SubscriptionFinding> Findings, int Checked, IReadOnlyList<string> ChangedTypes, IReadOnlyList<string> NewTypes,
    IReadOnlyList<string> MissingTypes, IReadOnlyList<string> Unanswered)
{
    public static readonly JsonSerializerOptions Json = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public bool Passed => Findings.Count == 0 && Unanswered.Count == 0;
}

/// <summary>An <see cref="ExampleFinding"/> for the <c>filter</c> or <c>transformation</c> of one subscription.</summary>
internal sealed record SubscriptionFinding(string Subscription, string Type, string Expression, string Kind, string Detail);
