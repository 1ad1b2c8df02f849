using System.Text.RegularExpressions;
using Webhook.Domain.Events;

namespace Webhook.Tests.Actors;

/// <summary>
/// The compiler checks only switch expressions. A switch statement or a list of manifests would skip a new record type, so each
/// must have a case for every type, or ignore it here.
/// </summary>
public sealed class RecordReaderTests
{
    /// <summary>A case of a switch statement.</summary>
    private const string InCase = @"\bcase RECORD\b";

    /// <summary>An element in a list of manifests.</summary>
    private const string InList = @"[\[,]\s*(JournalRecords\.)?RECORD\s*[,\]]";

    private static readonly Type[] Creations = [typeof(SubscriptionCreated), typeof(SubscriptionRecreated)];

    private static readonly Type[] Changes =
    [
        typeof(SettingsChanged), typeof(SubscriptionCancelled), typeof(SubscriptionPaused), typeof(SubscriptionResumed),
        typeof(CustomerPauseBegan), typeof(CustomerPauseEnded),
    ];

    private static readonly Type[] Failures = [typeof(EventRefused), typeof(TransformationFailed), typeof(AttemptFailed)];
    private static readonly Type[] Replays = [typeof(ParkedEventReplayed), typeof(DeliveredEventReplayed)];
    private static readonly Type[] Removals = [typeof(EventDropped), typeof(EventsErased)];
    private static readonly Type[] Housekeeping = [typeof(EventsNumbered), typeof(OperatorsNotified)];

    /// <summary>Most readers get a batch's parts instead of the batch.</summary>
    private static readonly Type Batch = typeof(EventsAccepted);

    private static readonly Type[] AllButAttemptsAndAcceptances =
        [.. Creations, .. Changes, .. Replays, .. Removals, .. Housekeeping, Batch, typeof(EventsSummarized)];

    private static readonly Type[] AllButFailures =
        [.. AllButAttemptsAndAcceptances, typeof(EventAccepted), typeof(EventsDelivered)];

    private static readonly Reader[] Readers =
    [
        new("Webhook.Cluster/Telemetry/WebhookMeter.cs", "should be counted", AllButAttemptsAndAcceptances),
        new(
            "Webhook.Cluster/Telemetry/DeliveryLog.cs", "should be logged",
            [.. AllButAttemptsAndAcceptances, typeof(EventAccepted)]),
        new(
            "Webhook.Cluster/Actors/Serialization/JournalRecords.cs", "contains personal data, or the times of a statement",
            [.. Creations, .. Changes, .. Housekeeping, typeof(EventsErased)])
        {
            From = "IReadOnlyList<string> Summaries",
            Until = "RecordTable Table",
            Pattern = InList,
        },
        new("Webhook.Cluster/Subscriptions/History/FailureScan.cs", "has a failed attempt", AllButFailures)
        {
            From = "Failures =", Until = "public async", Pattern = InList,
        },
        new(
            "Webhook.Domain/Verification/EventLedger.cs", "adds or removes events, for which `database verify` must account",
            [.. Changes, .. Failures, Batch, typeof(ParkedEventReplayed), typeof(OperatorsNotified)]),
    ];

    [Fact]
    public void Every_reader_handles_or_ignores_every_record_type()
    {
        var records = typeof(SubscriptionEvent).Assembly.GetTypes().Where(type => type.IsSubclassOf(typeof(SubscriptionEvent)));

        Assert.Contains(typeof(SubscriptionPaused), records);
        Assert.All(Readers, reader =>
        {
            var code = reader.ReadCode();
            Assert.All(records, record => Assert.True(
                Regex.IsMatch(code, reader.Pattern.Replace("RECORD", record.Name, StringComparison.Ordinal))
                    != reader.Ignored.Contains(record),
                $"{reader.File} must handle {record.Name} if it {reader.Concern}. Only otherwise, list it as ignored."));
        });
    }

    private sealed record Reader(string File, string Concern, Type[] Ignored)
    {
        /// <summary>With <see cref="Until"/>, the part of the file that counts.</summary>
        public string From { get; init; } = "namespace ";

        public string? Until { get; init; }

        public string Pattern { get; init; } = InCase;

        public string ReadCode()
        {
            var code = Regex.Replace(Repository.Read($"src/{File}"), "//.*", "");
            var end = Until is null ? code.Length : code.IndexOf(Until, StringComparison.Ordinal);
            return code[code.IndexOf(From, StringComparison.Ordinal)..end];
        }
    }
}
