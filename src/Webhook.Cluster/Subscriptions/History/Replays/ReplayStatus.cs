using System.Text.Json.Serialization;

namespace Webhook.Cluster.Subscriptions.History;

/// <summary>A subscription's time range replays that are running or unfinished, and the latest that has finished.</summary>
/// <param name="Replays">Newest first. A finished replay is listed for a day, or until the next replay starts.</param>
public sealed record ReplayList(IReadOnlyList<ReplayStatus> Replays);

/// <summary>The status of a time range replay. The counts include its earlier runs.</summary>
/// <param name="Id">Identifies the replay within its subscription.</param>
/// <param name="State">
/// <c>running</c>, <c>finished</c>, <c>stopped</c> (the detail says why) or <c>interrupted</c> (its node is gone). A stopped or
/// interrupted replay can be continued.
/// </param>
/// <param name="Since">The start of the range.</param>
/// <param name="Until">The end of the range, which is no later than the start of the replay.</param>
/// <param name="OnlyFiltered">Whether the replay selects only events that a filter left out.</param>
/// <param name="StartedAt">When the replay was first started.</param>
/// <param name="UpdatedAt">When the status was last stored.</param>
/// <param name="Node">The node that runs the replay, or that ran it last.</param>
/// <param name="Queued">How many events were queued. An interrupted replay may have queued more in its last second.</param>
/// <param name="AlreadyQueued">How many events were in the queue already.</param>
/// <param name="Expired">How many events were left out because their payloads have expired.</param>
/// <param name="Filtered">How many events the current filter left out.</param>
public sealed record ReplayStatus(
    string Id, string State, DateTimeOffset Since, DateTimeOffset Until, bool OnlyFiltered, DateTimeOffset StartedAt,
    DateTimeOffset UpdatedAt, string Node, int Queued, int AlreadyQueued, int Expired, int Filtered)
{
    internal const string Running = "running";
    internal const string Finished = "finished";
    internal const string Stopped = "stopped";
    internal const string Interrupted = "interrupted";

    /// <summary>How many events were skipped, because their type is not selected. Omitted if none were.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Unselected { get; init; }

    /// <summary>Why the replay has stopped, or what it has left out. Omitted if there is nothing to say.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Detail { get; init; }

    /// <summary>Whether the replay outlasted its request, so that no response has told its final count.</summary>
    internal bool RanInBackground { get; init; }
}
