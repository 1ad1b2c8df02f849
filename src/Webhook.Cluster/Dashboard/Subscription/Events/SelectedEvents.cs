using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>The rows that the user has selected, on all pages of the event list.</summary>
public sealed class SelectedEvents
{
    private readonly Dictionary<(string, long), EventView> _rows = [];

    internal int Count => _rows.Count;

    internal IEnumerable<EventView> Rows => _rows.Values;

    /// <summary>An id can be used again once it has left the deduplication window.</summary>
    internal static (string, long) IdentityOf(EventView row) => (row.EventId, row.Number);

    internal bool Contains(EventView row) => _rows.ContainsKey(IdentityOf(row));

    internal void Clear() => _rows.Clear();

    /// <summary>Skips rows that have left the page since the click, because the user could not deselect them.</summary>
    internal void Set(IEnumerable<EventView> clicked, bool isSelected, IEnumerable<EventView> page)
    {
        foreach (var row in page.IntersectBy(clicked.Select(IdentityOf), IdentityOf))
        {
            if (isSelected)
            {
                _rows[IdentityOf(row)] = row;
            }
            else
            {
                _rows.Remove(IdentityOf(row));
            }
        }
    }

    /// <summary>Takes the current state of the selected events, which may no longer be parked.</summary>
    internal void Refresh(IEnumerable<EventView> page)
    {
        foreach (var row in page.Where(Contains))
        {
            _rows[IdentityOf(row)] = row;
        }
    }
}
