using Webhook.Chaos.Faults;
using Webhook.Chaos.Ledger;

namespace Webhook.Chaos.Report;

/// <summary>Judges receipts around a failover or restore.</summary>
internal static class FailoverRules
{
    /// <summary>On a busy machine, the receipt for the primary's last commit can arrive this long after the crash.</summary>
    private static readonly TimeSpan ReceiptDelay = TimeSpan.FromSeconds(5);

    /// <summary>Whether only the crashed primary and a node that stopped had the event.</summary>
    public static bool MayLose(FaultRecord fault, LedgerEntry receipt) => IsInLostPeriod(fault, receipt) && fault.Unrepairable.Contains(receipt.Subscription);

    /// <summary>Whether an empty database rejected the event.</summary>
    public static bool IsFromEmptyDatabase(FaultRecord fault, LedgerEntry receipt) =>
        fault is { Kind: FaultKind.EmptyDatabaseAndRestore, StandbyGap: var (_, emptied) }
        && receipt.Result == LedgerEntry.NoSubscription
        && receipt.At >= emptied
        && receipt.At <= fault.Ended + ReceiptDelay;

    /// <summary>Whether the receipt came from records that the promoted standby or the backup may lack.</summary>
    public static bool IsInLostPeriod(FaultRecord fault, LedgerEntry receipt) =>
        fault is { LostRecords: not null, StandbyGap: var (_, crash) }
        && receipt.At >= fault.Began
        && receipt.At - receipt.Waited <= crash
        && receipt.At <= crash + ReceiptDelay;

    /// <summary>Whether the cluster confirmed an event that its synchronous standby cannot have had.</summary>
    public static bool LackedStandby(FaultRecord fault, LedgerEntry receipt) =>
        fault is { LostRecords: null, StandbyGap: var (stopped, crash) } && receipt.At - receipt.Waited > stopped && receipt.At <= crash;
}
