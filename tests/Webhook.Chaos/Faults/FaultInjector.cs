using Webhook.Chaos.Fleet;
using Webhook.Chaos.Ledger;
using Webhook.Chaos.Report;
using Webhook.Cluster.Actors;

namespace Webhook.Chaos.Faults;

/// <summary>Injects one planned fault, then waits until the cluster has healed and the waiting events have been delivered.</summary>
internal sealed class FaultInjector(
    NodeFleet fleet, DatabasePair database, JournalAuditor journal, IReadOnlyList<string> busy, UntouchedSubscriptions untouched,
    DirectTraffic direct, Outboxes outboxes, OperatorChanges operators, Progress progress)
{
    private readonly LossReportCheck _lossReports = new(fleet);

    public async Task<FaultRecord> InjectAsync(PlannedFault fault, CancellationToken cancellation)
    {
        await Task.Delay(fault.Pause, cancellation);
        var steps = fault.Steps();
        await using var databaseFault = await DatabaseFault.PrepareAsync(database, fleet, steps.SingleOrDefault(s => FaultKinds.Database.Contains(s.Kind)));
        var restore = fault.Kind.IsRestore() ? new RestoreFault(database, fleet, outboxes, fault.Kind == FaultKind.EmptyDatabaseAndRestore) : null;
        var untouchedIds = await untouched.CreateAsync(fault.Kind, cancellation);

        // A node may have exited since the last fault healed. Until it has rejoined, it could neither survive nor report this fault.
        await fleet.HealedAsync(cancellation);
        var customers = databaseFault is { IsFailover: true } ? await operators.PrepareAsync(cancellation) : [];
        var placement = await fleet.PlacementAsync([.. busy, .. untouchedIds], cancellation);
        var targets = ChooseTargets(steps, placement);
        var affected = placement
            .Where(p => !fault.Kind.HitsOnlyNodes()
                || fault.Kind == FaultKind.KillAll
                || targets.Exists(t => t.Node.ContactPoint == p.Value))
            .Select(p => p.Key)
            .ToHashSet();
        affected.UnionWith(DirectSubscriptions.InShardsOf(affected));
        var snapshots = await journal.LatestSnapshotsAsync(cancellation);
        await untouched.QueueEventsAsync(untouchedIds, cancellation);

        // If the first node is isolated or just restarting, it is not dead. The resolver then decides, and may find no quorum.
        var mayLoseQuorum = fault.Kind == FaultKind.TwoNodes;
        var bystanders = mayLoseQuorum ? fleet.Nodes.Except(targets.Select(t => t.Node)).ToList() : [];
        progress.Log($"{string.Join(" + ", steps.Select(step => Describe(step, targets)))}; {affected.Count} subscriptions", "yellow");
        var began = DateTimeOffset.UtcNow;
        bystanders.ForEach(node => node.ExpectExit());
        direct.StartQueueing();
        await (databaseFault?.StartLagAsync(cancellation) ?? Task.CompletedTask);
        var lagging = databaseFault is { IsLossy: true }
            ? direct.SendDuringLagAsync(placement, () => databaseFault.StandbyGap is not null, cancellation)
            : null;
        var changing = operators.MakeAsync(customers, cancellation);
        var outcomes = await Task.WhenAll(targets
            .Select(t => new NodeFault(t.Node, fleet.Network, database.AllPorts, mayLoseQuorum).InjectAsync(t.Step, cancellation))
            .Concat(databaseFault is null ? [] : [databaseFault.InjectAsync(cancellation)])
            .Concat(restore is null ? [] : [restore.InjectAsync(cancellation)]));
        var newer = await journal.LatestSnapshotsAsync(cancellation);
        var healed = await fleet.HealedAsync(cancellation);
        bystanders.ForEach(node => node.Release());
        progress.Log(
            healed is null ? $"Not healed within {NodeFleet.HealTimeout.TotalSeconds:0} s" : $"Healed after {(healed.Value - began).TotalSeconds:0.0} s",
            healed is null ? "red" : "green");

        var survivors = fleet.Nodes.Where(node => node.HasRunSince(began)).ToList();
        var lag = lagging is null ? new LagTraffic([], []) : await lagging;
        var unrepairable = restore is not null ? DirectSubscriptions.All : lag.SubscriptionsOn(fleet.Nodes.Except(survivors).Select(node => node.ContactPoint));
        List<EventKey> due = [.. direct.StopQueueing(), .. lag.Events.Where(e => !unrepairable.Contains(e.Subscription))];
        var isAttributable = fault.Kind.HitsOnlyNodes() && fleet.Network is not null;
        var record = new FaultRecord(fault.Kind, fault.Name, began, outcomes.Max(o => o.Ended), healed, affected)
        {
            Hosts = isAttributable ? targets.ConvertAll(target => $"{target.Node.Process.Setup.Address}") : null,
            Untouched = untouchedIds,
            NewerSnapshots = affected.Select(SubscriptionActor.PersistenceIdOf).Count(id => newer.GetValueOrDefault(id) > snapshots.GetValueOrDefault(id)),
            LostRecords = restore?.LostRecords ?? databaseFault?.LostRecords,
            StandbyGap = restore?.Gap ?? databaseFault?.StandbyGap,
            Unrepairable = unrepairable,
        };

        // The next fault would restart shards, and could wake a forgotten subscription by accident.
        if (!await untouched.WaitForDeliveryAsync(untouchedIds, record.UntouchedDeadline, cancellation))
        {
            progress.Log($"Untouched subscriptions did not deliver within {FaultRecord.UntouchedTimeout.TotalSeconds:0} s", "red");
        }

        // The next fault could also stop a node that has yet to repair a subscription from memory.
        var undelivered = await direct.WaitForDeliveryAsync(due, record.UntouchedDeadline, cancellation);
        var misreported = await _lossReports.CheckAsync(record.LostRecords is null ? null : record.StandbyGap?.From, survivors, cancellation);
        var unresent = await outboxes.WaitUntilCurrentAsync(cancellation);
        var changes = await changing;
        var undone = await operators.CheckAsync(changes, databaseFault is { IsLossy: true }, survivors, cancellation);
        if (customers.Count > 0)
        {
            progress.Log($"Checked {changes.Count} changes that nodes confirmed during the failover");
        }

        var noChanges = fault.Kind == FaultKind.AsyncFailover && changes.Count == 0
            ? "No change was confirmed during the lag."
            : null;
        var noSurvivor = fault.Kind == FaultKind.KillMajority && survivors.Count == 0 ? "The remaining node exited instead of taking over." : null;
        record = record with
        {
            Violations =
            [
                .. outcomes.Select(o => o.Violation).Append(noSurvivor).Append(undelivered).Append(unresent).OfType<string>(),
                .. undone.Append(noChanges).OfType<string>(),
                .. misreported
            ]
        };
        foreach (var violation in record.Violations)
        {
            progress.Log(violation, "red");
        }

        return record;
    }

    private List<(PlannedFault Step, SupervisedNode Node)> ChooseTargets(IReadOnlyList<PlannedFault> steps, IReadOnlyDictionary<string, string> placement)
    {
        var targets = new List<(PlannedFault Step, SupervisedNode Node)>();
        foreach (var step in steps.Where(s => !FaultKinds.Database.Contains(s.Kind) && !s.Kind.IsRestore()))
        {
            IEnumerable<SupervisedNode> nodes = step.Kind switch
            {
                FaultKind.KillAll => fleet.Nodes,
                FaultKind.KillMajority => fleet.Nodes.Where(node => node.Index != step.Pick % fleet.Nodes.Count),
                FaultKind.KillOldest => [fleet.Oldest],
                _ => [Pick(step, [.. fleet.Nodes.Except(targets.Select(t => t.Node))], placement)],
            };
            targets.AddRange(nodes.Select(node => (step, node)));
        }

        return targets;
    }

    /// <summary>Picks the planned node, or the busiest node if the planned one has few subscriptions, as after a restart.</summary>
    private SupervisedNode Pick(PlannedFault step, List<SupervisedNode> candidates, IReadOnlyDictionary<string, string> placement)
    {
        var planned = candidates[step.Pick % candidates.Count];
        return 2 * fleet.Nodes.Count * Count(planned) >= placement.Count ? planned : candidates.MaxBy(Count)!;

        int Count(SupervisedNode node) => placement.Values.Count(n => n == node.ContactPoint);
    }

    private static string Describe(PlannedFault step, List<(PlannedFault Step, SupervisedNode Node)> targets)
    {
        var node = FaultKinds.Node.Contains(step.Kind) ? $" {targets.First(t => ReferenceEquals(t.Step, step)).Node.ContactPoint}" : "";
        var delay = step.Pause > TimeSpan.Zero ? $" after {step.Pause.TotalSeconds:0} s" : "";
        return step.Kind.IsRestore() ? $"{step.Kind}" : $"{step.Kind}{node}{delay} for {step.Duration.TotalSeconds:0} s";
    }
}

/// <summary>When a step ended, and what the nodes did wrong, if anything.</summary>
internal readonly record struct StepOutcome(DateTimeOffset Ended, string? Violation = null);
