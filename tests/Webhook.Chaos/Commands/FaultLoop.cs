using System.Data.Common;
using System.Diagnostics;
using Webhook.Chaos.Faults;
using Webhook.Chaos.Report;

namespace Webhook.Chaos.Commands;

/// <summary>Injects the planned faults until the time is up and each kind and length has occurred often enough.</summary>
internal sealed class FaultLoop(ChaosSettings settings, IReadOnlyList<FaultKind> kinds, FaultInjector injector, Progress progress)
{
    public async Task<(IReadOnlyList<FaultRecord> Records, IReadOnlyList<string> Failures)> RunAsync(CancellationToken cancellation)
    {
        var time = TimeSpan.FromMinutes(settings.Minutes);
        var variants = settings.Scenario == Scenario.Random ? FaultPlan.Variants(kinds, settings.Lengths) : [];
        // Bounds the run if the cluster heals very slowly.
        var maxTime = (3 * time) + TimeSpan.FromMinutes(3 * settings.AtLeast * variants.Length);
        var watch = Stopwatch.StartNew();
        var records = new List<FaultRecord>();
        var injected = new List<FaultVariant>();
        var failures = new List<string>();
        foreach (var fault in settings.Plan(kinds))
        {
            if (settings.Scenario == Scenario.Random && watch.Elapsed > time)
            {
                var missing = Missing();
                if (missing.Count == 0 || watch.Elapsed > maxTime)
                {
                    break;
                }

                if (!missing.Contains(fault.Variant))
                {
                    continue;
                }
            }

            try
            {
                records.Add(await injector.InjectAsync(fault, cancellation));
                injected.Add(fault.Variant);
            }
            catch (Exception e) when (e is TimeoutException or DbException)
            {
                // Still reconcile the earlier faults: they may explain why this one failed.
                failures.Add($"Fault {records.Count + 1} ({fault.Name}) could not be completed: {e.Message}");
                break;
            }
        }

        progress.Log($"Injected {records.Count} faults in {watch.Elapsed.TotalSeconds:0} s");
        return (records, [.. failures, .. Missing().Select(v => $"{v} occurred fewer than {settings.AtLeast} times.")]);

        List<FaultVariant> Missing() => [.. variants.Where(v => injected.Count(v.Equals) < settings.AtLeast)];
    }
}
