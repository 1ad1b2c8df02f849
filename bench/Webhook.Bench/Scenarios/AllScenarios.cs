using Webhook.Bench.Processes;

namespace Webhook.Bench.Scenarios;

/// <summary>What can be measured.</summary>
internal static class AllScenarios
{
    public static readonly IReadOnlyList<Scenario> List =
    [
        new Steady(),
        new Throughput("many", "Throughput for 1,000 subscriptions, each in order", 1_000, maxInFlight: 1, inFlight: 4_000),
        new Throughput("few", "Throughput for 10 subscriptions, each with concurrency 8", 10, maxInFlight: 8, inFlight: 1_000),
        new Throughput(
            "late-database", "Like many, with 20 ms of database latency", 1_000, 1, 4_000, TimeSpan.FromMilliseconds(20)),
        new Throughput("http", "Like many, with LessonEventSender over HTTP", 1_000, maxInFlight: 1, inFlight: 4_000)
        {
            Transport = Transport.Http,
        },
        new Throughput("http-single", "Like many, with one HTTP request for each event", 1_000, maxInFlight: 1, inFlight: 512)
        {
            Transport = Transport.HttpSingle,
        },
        new Cold(),
        new Sparse(),
        new Distant(isHostShared: false),
        new Distant(isHostShared: true),
        new Latency(),
        new Unknown(),
        new Unselected(),
        new FromOutbox(),
        new FromRelay(),
        new WaitingRows(),
        new Hanging(1),
        new Hanging(200),
        new Attack(),
        new Outage("outage", "Draining a backlog of 100,000 events after an outage", 1_000, 100_000, TimeSpan.FromSeconds(60)),
        new Outage("retries", "50,000 retries to one host that fall due together", 50_000, 50_000, TimeSpan.FromMinutes(3)),
        new Scale(),
        new ScaleOut(),
        new Restart(),
        new Failover(),
        new TakeOver(),
        new Retention(),
        new Lookup("lookup", "Finding a learner among 300,000 results", summarizedWeeks: 0),
        new Lookup("lookup-summarized", "Like lookup, with 9 million summarized results too", summarizedWeeks: 13),
        new Idle(),
        new Memory(),
    ];
}
