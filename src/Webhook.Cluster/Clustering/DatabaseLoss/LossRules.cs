namespace Webhook.Cluster.Clustering;

/// <summary>Decides what may still be missing after a loss. Whatever lacks proof counts as missing.</summary>
internal static class LossRules
{
    /// <summary>Stands for the members that no running node has seen, because all running nodes joined later.</summary>
    public const string UnknownNodes = "every node that has stopped since";

    /// <summary>Assesses a loss from the members' reports.</summary>
    /// <param name="loss">The loss as this node knows it.</param>
    /// <param name="reference">A heartbeat that this node wrote after the loss. A member that has seen it is repairing.</param>
    /// <param name="members">Every member including this node, with its report; null if it did not reply.</param>
    public static LossResult Assess(
        LossResult loss, ConfirmedHeartbeat reference, IReadOnlyList<(MemberId Id, NodeReport? Report)> members)
    {
        var (since, until) = Align(loss, members.SelectMany(member => member.Report?.Losses ?? []));
        var nodes = new SortedSet<string>(StringComparer.Ordinal);
        var isFinal = true;
        var mayLackEvents = false;
        var hasWitness = false;
        foreach (var (id, report) in members)
        {
            if (report?.Repair is not { } repair)
            {
                isFinal = false;
                nodes.Add(HostPort(id.Address));
                continue;
            }

            var hasFinished = repair.Uid == id.Uid && report.LastHeartbeat?.HasSeen(reference) == true && !repair.IsRepairing;
            if (!hasFinished || repair.ForgottenChange >= since)
            {
                nodes.Add(HostPort(id.Address));
            }

            nodes.UnionWith(repair.FormerMembers.Where(former => former.Value >= since).Select(former => HostPort(former.Key)));
            isFinal &= hasFinished;
            mayLackEvents |= repair.ForgottenWrite >= since;
            hasWitness |= repair.MemberSince < since;
        }

        List<string> named = hasWitness ? [.. nodes] : [.. nodes, UnknownNodes];
        var missing = mayLackEvents ? Missing.Events : Missing.Nothing;
        return new LossResult(since, until)
        {
            Missing = named.Count > 0 ? Missing.Changes : missing,
            Nodes = named,
            IsFinal = isFinal,
        };
    }

    /// <summary>Widens a period to those that overlap it. Each node dates a loss by its own heartbeats.</summary>
    private static (DateTimeOffset Since, DateTimeOffset Until) Align(LossResult loss, IEnumerable<LossResult> others)
    {
        List<LossResult> same = [loss, .. others.Where(other => other.Since <= loss.Until && loss.Since <= other.Until)];
        return (same.Min(other => other.Since), same.Max(other => other.Until));
    }

    /// <summary>Combines the members' results into one for each loss, which is the worst, oldest first.</summary>
    public static List<LossResult> Combine(IEnumerable<NodeReport> reports)
    {
        var losses = reports.SelectMany(report => report.Losses ?? []).ToList();
        return
        [
            .. losses.GroupBy(loss => Align(loss, losses)).OrderBy(same => same.Key).Select(same =>
                same.MaxBy(loss => (loss.Missing, loss.IsFinal))! with { Since = same.Key.Since, Until = same.Key.Until }),
        ];
    }

    /// <summary>Says what may be missing and what to do, for the log, the overview and the API.</summary>
    public static string Explain(LossResult loss)
    {
        const string Resend = "Outboxes resend their events, and other senders must resend theirs.";
        const string Repaired =
            "The nodes have restored all changes and undelivered events, but not the period's history. Its rejections are no "
            + "longer listed, so a subscription can look healthy although an event was rejected. Outboxes still have those "
            + "events, in the rows of lesson_outbox that have a reason. Rejections that were marked as resolved in the period "
            + "are unresolved again. The period's deliveries can be missing or unknown in statements and searches, and customers "
            + "can receive those events again. See WebhookDatabaseLossRepaired in docs/monitoring.md.";
        const string Manual = "See WebhookDatabaseLostRecords in docs/monitoring.md.";
        var nodes = loss.Nodes.Count == 0 ? "all nodes" : string.Join(", ", loss.Nodes);
        var changes =
            $"Events may be missing, and so may changes that were made through these nodes or to their subscriptions: {nodes}.";
        return loss switch
        {
            { Missing: Missing.Nothing } => Repaired,
            { Missing: Missing.Events } => $"Events may be missing, but no changes. {Resend} {Manual}",
            { IsFinal: false } => $"The repair has not finished, so keep the nodes running. {changes} {Manual}",
            _ => $"{changes} {Resend} {Manual}",
        };
    }

    private static string HostPort(string address) => address[(address.IndexOf('@', StringComparison.Ordinal) + 1)..];
}
