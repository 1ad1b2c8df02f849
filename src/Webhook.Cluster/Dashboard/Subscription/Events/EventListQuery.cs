using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>The event list's filters, as its URL gives them. Malformed values are ignored.</summary>
public sealed record EventListQuery(string SubscriptionId, string? State, string? Search, string? From, string? To, string? By)
{
    /// <summary>The filter without its dates, which depend on the browser's time zone.</summary>
    public EventFilter Filter => new(ListedState, string.IsNullOrWhiteSpace(Search) ? null : InvisibleCharacters.Trim(Search))
    {
        By = ParseTime(By),
    };

    public DateOnly? FirstDay => LocalDays.Parse(From);

    public DateOnly? LastDay => LocalDays.Parse(To);

    public bool HasDates => FirstDay is not null || LastDay is not null;

    /// <summary>The selected tab. Deferred events are queued events, so they have no tab of their own.</summary>
    private string ListedState =>
        EventFilter.States.FirstOrDefault(state => state.Equals(State, StringComparison.OrdinalIgnoreCase)) switch
        {
            null => EventFilter.All,
            EventFilter.Deferred => EventFilter.Undelivered,
            var state => state,
        };

    /// <summary>Unlike in the API, the default is the acceptance, which the chart and the time column show.</summary>
    internal static EventTime ParseTime(string? name) =>
        string.IsNullOrWhiteSpace(name) ? EventTime.Accepted : EventFilter.ParseTime(name) ?? EventTime.Accepted;

    /// <summary>The URL of this list with some query parameters changed, and without an open event.</summary>
    internal string HrefWith(params (string Name, string? Value)[] changes)
    {
        var fields = new Dictionary<string, string?>
        {
            ["state"] = State,
            ["search"] = Search,
            ["from"] = From,
            ["to"] = To,
            ["by"] = By,
        };
        foreach (var (name, value) in changes)
        {
            fields[name] = value;
        }

        var query = QueryString.Create(fields.Where(f => !string.IsNullOrEmpty(f.Value)));
        return $"subscriptions/{Uri.EscapeDataString(SubscriptionId)}{query}";
    }
}
