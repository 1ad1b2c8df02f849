using System.Net;
using System.Text.Json;
using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Cluster.Sweeps;
using Webhook.Persistence;

namespace Webhook.Tests.Sweeps;

/// <summary>The manual's retention periods, as the node's own sweeps apply them.</summary>
[Trait("Category", "Gate")]
public sealed class DataLifetimeTests
{
    private const string Id = "customer-1";
    private const string Route = $"/v1/subscriptions/{Id}";

    /// <summary>A summary covers up to a week of events, and must outlast the period of the newest one.</summary>
    private const int SummaryDays = 7;

    private static readonly string[] Tables = ["rejections", "audit", "checkpoints"];

    private readonly SweepClock _clock = new();

    [Fact]
    public async Task By_default_payloads_are_kept_for_3_days_and_other_data_for_90()
    {
        await using var node = await StartWithDataAsync();

        await AssertExpiresAsync(node, days: 3, "payloads");
        await AssertExpiresAsync(node, days: 90, "rejections", "audit", "checkpoints");
        await AssertExpiresAsync(node, days: 90 + SummaryDays, "summaries");
    }

    [Fact]
    public async Task Each_setting_changes_the_lifetime_of_only_its_own_data()
    {
        await using var node = await StartWithDataAsync(
            "--Webhook:Persistence:Retention=10d", "--Webhook:Persistence:Statement=40d", "--Webhook:Persistence:Audit=200d");

        await AssertExpiresAsync(node, days: 10, "payloads");
        await AssertExpiresAsync(node, days: 40, "rejections");
        await AssertExpiresAsync(node, days: 40 + SummaryDays, "summaries");
        await AssertExpiresAsync(node, days: 90, "checkpoints");
        await AssertExpiresAsync(node, days: 200, "audit");
    }

    [Fact]
    public async Task Sweeps_run_again_and_again_by_themselves_even_after_a_failure()
    {
        using var log = new LogLines();
        await using var node = await StartWithDataAsync();
        node.Services.GetRequiredService<ILoggerFactory>().AddProvider(log);
        var database = node.Services.GetRequiredService<Database>();
        await database.ExecuteAsync("ALTER TABLE webhook_audit RENAME TO away", []);
        await PollUntilAsync(() => Task.FromResult(log.Any(l => l.Contains("Audit sweep failed", StringComparison.Ordinal))));
        await database.ExecuteAsync("ALTER TABLE away RENAME TO webhook_audit", []);

        _clock.Later += TimeSpan.FromDays(100);

        await PollUntilAsync(async () => await ListKeptAsync(node) is []);

        Task PollUntilAsync(Func<Task<bool>> condition) => Eventually.TrueAsync(
            () =>
            {
                _clock.Later += TimeSpan.FromHours(1);
                _clock.Polls.Advance(TimeSpan.FromHours(1));
                return condition();
            },
            () => $"the sweeps have run; {string.Join('\n', log)}");
    }

    private static async Task<List<string>> ListKeptAsync(ApiNode node)
    {
        List<string> kept = [];
        if ((await node.CallAsync(HttpMethod.Get, $"{Route}/events/event-1")).Status != HttpStatusCode.NotFound)
        {
            kept.Add("payloads");
        }

        var statement = new Uri($"{Route}/statement?until={DateTimeOffset.UtcNow.AddDays(1):s}Z", UriKind.Relative);
        if ((await node.Http.GetStringAsync(statement)).Contains("event-1", StringComparison.Ordinal))
        {
            kept.Add("summaries");
        }

        var database = node.Services.GetRequiredService<Database>();
        foreach (var table in Tables)
        {
            if (await database.ReadAsync(c => c.ExecuteAsync<long>($"SELECT count(*) FROM webhook_{table}")) > 0)
            {
                kept.Add(table);
            }
        }

        return kept;
    }

    private async Task<ApiNode> StartWithDataAsync(params string[] settings)
    {
        const string checkpoint = "/v1/outboxes/lessons/checkpoint";
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        var node = await ApiNode.StartAsync(folder: null, services => services.AddSingleton<TimeProvider>(_clock), settings);
        await node.CreateAsync(Id, endpoint.Url);
        await node.SendAsync(Id, "event-1");
        await node.CallAsync(HttpMethod.Post, $"{Route}/events", "{}", "invalid-1");
        var epoch = (await node.GetAsync(checkpoint)).GetProperty("epoch");
        await node.OkAsync(HttpMethod.Put, checkpoint, JsonSerializer.Serialize(new { time = DateTimeOffset.UtcNow, epoch }));
        await node.AwaitAsync(Id, view => view.GetProperty("delivered").GetInt32() == 1, "the event is delivered");
        await Eventually.TrueAsync(async () => (await ListKeptAsync(node)).Count == 5, "each kind of data is stored");
        return node;
    }

    /// <summary>The data must still be there an hour before its expiry, and be deleted within a day after it.</summary>
    private async Task AssertExpiresAsync(ApiNode node, int days, params string[] data)
    {
        var before = await ListKeptAsync(node);
        await SweepAsync(node, TimeSpan.FromDays(days) - TimeSpan.FromHours(1));
        Assert.Equal(before, await ListKeptAsync(node));
        await SweepAsync(node, TimeSpan.FromDays(days + 1));
        Assert.Equal(data, before.Except(await ListKeptAsync(node)));
    }

    private async Task SweepAsync(ApiNode node, TimeSpan later)
    {
        _clock.Later = later;
        foreach (var sweep in node.Services.GetServices<IHostedService>().Where(s => s is ExpirySweep or RetentionSweep))
        {
            await ((SweepService)sweep).RunOnceAsync(default);
        }

        // The API could otherwise hide expired data that is still stored.
        _clock.Later = TimeSpan.Zero;
    }

    /// <summary>Timers of a minute to an hour, such as the sweeps' polls, fire only when the test advances them.</summary>
    private sealed class SweepClock : TimeProvider
    {
        public FakeTimeProvider Polls { get; } = new();

        public TimeSpan Later { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Later;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            (dueTime.TotalMinutes is >= 1 and <= 60 ? Polls : System).CreateTimer(callback, state, dueTime, period);
    }
}
