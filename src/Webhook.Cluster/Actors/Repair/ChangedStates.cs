using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Repair;
using Webhook.Domain;
using Webhook.Domain.Events;

namespace Webhook.Cluster.Actors;

/// <summary>
/// Keeps the states that people have changed for an hour after their actors have left memory. The primary had each of them, but a
/// lagging standby may not, and no sender would repeat a cancellation or a new URL.
/// </summary>
/// <remarks>
/// The states count against the budget for deduplication windows, so other idle subscriptions leave memory first. They get only a
/// quarter of that budget, so that a large import does not displace those subscriptions.
/// </remarks>
internal sealed class ChangedStates(MemoryBudget budget)
{
    private const int BytesPerFormerPayload = 64;

    /// <summary>The estimated size of a state's objects, and of each of its recent attempts.</summary>
    private const int OverheadBytes = 1_024;

    /// <summary>New subscriptions go first, as an import creates them by the thousand. Then the oldest changes go.</summary>
    private static readonly Comparer<KeptState> EvictionOrder = Comparer<KeptState>.Create(static (a, b) =>
        Rank(a).CompareTo(Rank(b)) is not 0 and var order ? order : string.CompareOrdinal(a.SubscriptionId, b.SubscriptionId));

    private readonly Lock _lock = new();
    private readonly Dictionary<string, (KeptState State, long Bytes)> _byId = new(StringComparer.Ordinal);
    private readonly SortedSet<KeptState> _ordered = new(EvictionOrder);
    private readonly MemoryBudget.Share _memory = new(budget, isRetained: true);
    private long _bytes;

    /// <summary>The states that a suspected loss may affect.</summary>
    public IReadOnlyList<KeptState> Unchecked => Select(state => !state.Copy.IsChecked);

    private long MaxBytes => budget.WindowBudget / 4;

    /// <summary>Keeps a state if it was changed recently and fits, and otherwise notes that it has left memory.</summary>
    public void Add(KeptState state)
    {
        var bytes = HasExpired(state, state.StoppedAt)
            ? long.MaxValue
            : SizeOf(state.Snapshot.State) + state.Snapshot.FormerIds.Bytes
                + (state.Snapshot.FormerPayloads.Count * BytesPerFormerPayload);
        // One large backlog must not displace thousands of small states.
        if (bytes > MaxBytes / 8)
        {
            state.Copy.Forget(state.Written);
            return;
        }

        lock (_lock)
        {
            if (Find(state.SubscriptionId) is { } former)
            {
                Forget(former);
            }

            _byId.Add(state.SubscriptionId, (state, bytes));
            _ordered.Add(state);
            Charge(bytes);
            MakeRoom();
        }
    }

    public KeptState? Find(string id)
    {
        lock (_lock)
        {
            return _byId.GetValueOrDefault(id).State;
        }
    }

    public void Remove(KeptState state)
    {
        lock (_lock)
        {
            if (Find(state.SubscriptionId) == state && _byId.Remove(state.SubscriptionId, out var entry))
            {
                _ordered.Remove(state);
                Charge(-entry.Bytes);
            }
        }
    }

    /// <summary>Forgets the states whose hour has passed, and those whose memory is needed.</summary>
    public void Trim(DateTimeOffset now)
    {
        lock (_lock)
        {
            Select(state => HasExpired(state, now) && state.Copy.IsChecked).ForEach(Forget);
            MakeRoom();
        }
    }

    private static bool HasExpired(KeptState state, DateTimeOffset now) =>
        now - state.Written.LastChange >= RepairRounds.ChangeLifetime;

    private static (bool HadEvents, DateTimeOffset ChangedAt) Rank(KeptState state) =>
        (state.Snapshot.State.LastNumber > 0, state.Written.LastChange);

    private static long SizeOf(SubscriptionState state)
    {
        if (state.Settings is null)
        {
            return OverheadBytes;
        }

        // Certificates and transformations can make settings large. Text takes twice as much memory as its stored form.
        var settings = JournalRecords.Table.Write(new SettingsChanged(state.Settings, default, IsOtherEndpoint: false));
        return (OverheadBytes * (1L + state.Attempts.Length)) + (2L * settings.Length)
            + MemoryBudget.Share.SizeOf(state.Held) + state.Deduplication.Bytes;
    }

    private List<KeptState> Select(Func<KeptState, bool> matches)
    {
        lock (_lock)
        {
            return [.. _ordered.Where(matches)];
        }
    }

    /// <summary>Windows delay work only if unloading all other idle subscriptions was not enough.</summary>
    private void MakeRoom()
    {
        while ((_bytes > MaxBytes || budget.AreWindowsDelayingWork) && _ordered.Min is { } first)
        {
            Forget(first);
        }
    }

    private void Forget(KeptState state)
    {
        state.Copy.Forget(state.Written);
        Remove(state);
    }

    private void Charge(long bytes)
    {
        _bytes += bytes;
        _memory.Hold(EventQueue.None, arriving: 0, _bytes);
    }
}
