using System.Net;
using Webhook.Chaos.Endpoints;
using Webhook.Chaos.Faults;
using Webhook.Chaos.Fleet;
using Webhook.Chaos.Ledger;
using Webhook.Chaos.Report;
using Webhook.Harness.Waiting;

namespace Webhook.Chaos.Commands;

/// <summary>Starts the cluster and its load, injects faults, reconciles the logs and prints the report.</summary>
internal sealed class ChaosRun(ChaosSettings settings)
{
    private const int Senders = 2;

    private readonly Progress _progress = new();
    private readonly IReadOnlyList<string> _subscriptions = Behaviours.BusySubscriptions(settings.SubscriptionsEach);

    /// <returns>The exit code: 0 if all checks passed, 1 if a check failed, 2 if the run could not be completed.</returns>
    public async Task<int> RunAsync(CancellationToken cancellation)
    {
        _progress.Log($"Use --seed {settings.Seed} to repeat this run's faults", "bold");
        if (settings.Program is { } program && !File.Exists(program))
        {
            _progress.Log($"--program: {program} does not exist. Use the path of a build's Webhook.Cluster.dll.", "red");
            return 2;
        }

        var folder = settings.Folder is { } chosen ? Directory.CreateDirectory(chosen).FullName : Directory.CreateTempSubdirectory("webhook-chaos-").FullName;
        if (Directory.EnumerateFileSystemEntries(folder).Any())
        {
            _progress.Log($"--folder: {folder} is not empty. Use an empty folder, so that the logs of two runs are not mixed.", "red");
            return 2;
        }

        try
        {
            return await RunAsync(folder, cancellation);
        }
        catch (Exception e) when (e is InvalidOperationException or TimeoutException)
        {
            _progress.Log($"The run could not be completed: {e.Message}", "red");
            return 2;
        }
    }

    private async Task<int> RunAsync(string folder, CancellationToken cancellation)
    {
        var kinds = settings.Kinds;
        NetworkNamespaces? network = null;
        if (settings.Scenario == Scenario.Random && kinds.Any(FaultKinds.NeedsNetwork))
        {
            (network, var reason) = await NetworkNamespaces.TryCreateAsync(settings.Nodes);
            if (network is null)
            {
                _progress.Log($"Skipping {string.Join(", ", kinds.Where(FaultKinds.NeedsNetwork))}: {reason}", "red");
                kinds = [.. kinds.Where(k => !k.NeedsNetwork())];
            }
        }

        if (kinds.Count == 0)
        {
            throw new InvalidOperationException("no faults are left. Choose others with --faults.");
        }

        IReadOnlyList<string> failures;
        await using (network)
        {
            failures = await RunAsync(folder, network, kinds, cancellation);
        }

        if (failures.Count == 0 && settings.Folder is null)
        {
            Directory.Delete(folder, recursive: true);
        }
        else
        {
            _progress.Log($"The logs are in {folder}");
        }

        return failures.Count == 0 ? 0 : 1;
    }

    private async Task<IReadOnlyList<string>> RunAsync(
        string folder, NetworkNamespaces? network, IReadOnlyList<FaultKind> kinds, CancellationToken cancellation)
    {
        var host = network?.Host ?? IPAddress.Loopback;
        await using var database = await DatabasePair.StartAsync(host);
        await using var endpoints = await MisbehavingEndpoints.StartAsync(host);
        await using var fleet = new NodeFleet(FleetSetup.Create(settings, network, database, folder), network, _progress);
        await fleet.StartAsync(cancellation);
        _progress.Log($"{settings.Nodes} nodes are ready{(network is null ? "" : $" in network namespaces on {network.Network}")}");
        IReadOnlyList<string> all = [.. DirectSubscriptions.All, .. _subscriptions];
        foreach (var id in all)
        {
            await fleet.CreateSubscriptionAsync(id, endpoints.UrlOf(id), cancellation);
        }

        // Another build may predate event types. The second sender's subscriptions have no list.
        var hasTypes = settings.Program is null;
        SentTypes[] types = hasTypes ? [SentTypes.All, SentTypes.Unselected] : [SentTypes.None, SentTypes.None];
        foreach (var id in _subscriptions.Where((_, s) => types[s % Senders] == SentTypes.All))
        {
            await fleet.SelectTypesAsync(id, cancellation);
        }

        await using var direct = new DirectSender(fleet.Nodes.Select(n => n.ContactPoint), host, Path.Combine(folder, "sender-direct"));
        var senders = Enumerable.Range(0, Senders).Select(i => SenderProcess.Start(
            fleet.Nodes.Select(n => n.ContactPoint),
            _subscriptions.Where((_, s) => s % Senders == i),
            host,
            Path.Combine(folder, $"sender-{i}"),
            settings.Every,
            types[i])).ToList();
        try
        {
            await Eventually.TrueAsync(
                () => _subscriptions.Concat(DirectSubscriptions.Down).All(id => endpoints.WasAttempted(id, LedgerEntry.IdOf(0))),
                () => "events are reaching all endpoints",
                NodeFleet.HealTimeout,
                cancellation);
            var outboxes = new Outboxes(fleet, senders, hasCheckpoints: settings.Program is null);
            if (await outboxes.WaitUntilCurrentAsync(cancellation) is { } problem)
            {
                throw new InvalidOperationException(problem);
            }

            var journal = new JournalAuditor(database);
            await using var retention = new RetentionAccelerator(database, journal, _subscriptions);
            var untouched = new UntouchedSubscriptions(fleet, endpoints);
            var injector = new FaultInjector(
                fleet, database, journal, _subscriptions, untouched, new DirectTraffic(fleet, endpoints, direct), outboxes,
                new OperatorChanges(fleet, database, endpoints, hasTypes), _progress);
            await using var readiness = new ReadinessMonitor(fleet, database);
            var faults = await new FaultLoop(settings, kinds, injector, _progress).RunAsync(cancellation);
            var drain = await new FinalDrain(fleet, endpoints, senders, direct, all, _progress).RunAsync(cancellation);
            await endpoints.SaveAsync(Path.Combine(folder, "arrivals.tsv"));
            await journal.FindSecondWritersAsync(cancellation);
            var findings = Reconciliation.Reconcile(new Evidence(
                [.. senders.SelectMany(s => s.ReadLedger()), .. direct.ReadLedger()],
                endpoints.Arrivals,
                faults.Records,
                [.. fleet.Nodes.SelectMany(n => n.UnplannedExits)],
                [.. fleet.Nodes.SelectMany(n => n.ReadTimeouts())],
                drain.Held,
                journal.SecondWriters,
                await journal.CountDeletedAsync(cancellation),
                ChaosSettings.Interval,
                ChaosSettings.Retries,
                ChaosSettings.Timeout)
            {
                ResentFromMemory = [.. fleet.Nodes.SelectMany(n => n.ReadResentFromMemory())],
                ShardRestarts = [.. fleet.Nodes.SelectMany(n => n.ReadShardRestarts())],
            });
            IReadOnlyList<string> failures =
            [
                .. Verdict.Failures(findings, settings.Limits),
                .. faults.Failures,
                .. drain.Failures,
                .. await readiness.StopAsync()
            ];
            ReportTable.Print(findings, failures);
            fleet.LogMemory();
            return failures;
        }
        finally
        {
            senders.ForEach(s => s.Dispose());
        }
    }
}
