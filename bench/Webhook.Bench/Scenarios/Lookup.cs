using System.Buffers.Binary;
using System.Diagnostics;
using System.Text.Json;
using Npgsql;
using Webhook.Bench.Commands;
using Webhook.Bench.Measuring;
using Webhook.Bench.Processes;
using Webhook.Bench.Running;
using Webhook.Domain;

namespace Webhook.Bench.Scenarios;

/// <summary>
/// Finds a learner by email address among many subscriptions. The reference is one statement that applies the search's predicate to
/// the whole journal.
/// </summary>
internal sealed class Lookup(string name, string description, int summarizedWeeks) : Scenario
{
    private const long Subscriptions = 10_000;
    private const long Events = 300_000;
    private const int EventsPerSummarizedWeek = 70;

    /// <summary>The condition of <c>LearnerRecords.Candidates</c>, for the manifests that the seed writes.</summary>
    private const string OnePass = """
        SELECT count(*) FROM journal WHERE NOT deleted AND (manifest = 'xd1'
          OR manifest = 'es1' AND position($2 IN message) > 0
          OR manifest IN ('ea4', 'ed1') AND strpos(lower(encode(message, 'escape') COLLATE "C"), $1) > 0
          OR manifest = 'ed1' AND position('"late":'::bytea IN message) > 0)
        """;

    private const string SearchPath = "/v1/learners/search";

    private long _lookups;

    public override string Name => name;

    public override string Description => description;

    public override HistoryShape HistoryFor(BenchSettings settings)
    {
        var subscriptions = (int)(settings.Subscriptions ?? Subscriptions);
        var each = (int)Math.Max(1, (settings.Events ?? Events) / subscriptions);
        var summarized = summarizedWeeks * EventsPerSummarizedWeek;
        return new HistoryShape([.. Enumerable.Repeat(each, subscriptions)], TimeSpan.FromDays(2), (double)summarized / each);
    }

    /// <summary>Warms up the node. On a grown platform, one search takes long enough to do that by itself.</summary>
    public override Task PrepareAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation) =>
        settings.Grown is null ? RunAsync(cluster, settings, cancellation) : Task.CompletedTask;

    public override async Task<Figures> RunAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        // Each round finds another customer's learner, so that the search has to wake the subscription.
        var customer = ++_lookups * 1_237 % (settings.Subscriptions ?? Subscriptions);
        var (email, subscription) = (SeededCustomer.EmailOf(customer, learner: 0), EventIds.Subscription(customer));
        var (lookup, found) = await TimeRequestsAsync(cluster, SearchPath, after => new { email, after }, cancellation);
        var (scoped, foundThere) =
            await TimeRequestsAsync(cluster, SearchPath, after => new { email, subscription, after }, cancellation);
        var (erasure, erased) =
            await TimeRequestsAsync(cluster, "/v1/erasures", after => new { email, after, dry_run = true }, cancellation);
        if (foundThere == 0 || found < foundThere || found != erased)
        {
            throw new InvalidOperationException(
                $"The lookup found {found} events, the lookup in {subscription} {foundThere}, and the erasure {erased}.");
        }

        var figures = new Figures
        {
            ["lookup, ms"] = lookup,
            ["lookup in one subscription, ms"] = scoped,
            ["erasure's dry run, ms"] = erasure,
            ["events found"] = found,
            ["database, MB"] = await DatabaseSize.BytesAsync(cluster.Database, cancellation) / 1e6,
        };
        if (cluster.Postgres is not null)
        {
            figures["one pass, ms"] = await TimePassAsync(cluster, email, cancellation);
            figures["lookup in passes"] = lookup / figures["one pass, ms"];
        }

        if (settings.Grown is not null)
        {
            (figures["one day's statement, ms"], figures["lines in it"]) = await TimeStatementAsync(cluster, cancellation);
        }

        return figures;
    }

    /// <summary>Downloads the largest subscription's delivery statement for a summarized day.</summary>
    private static async Task<(double Milliseconds, int Lines)> TimeStatementAsync(
        BenchCluster cluster, CancellationToken cancellation)
    {
        var (day, startedAt) = (DateTime.UtcNow.Date.AddDays(-40), Stopwatch.GetTimestamp());
        var path = $"/v1/subscriptions/{EventIds.Subscription(0)}/statement?since={day:O}&until={day.AddDays(1):O}";
        var csv = await cluster.Nodes[0].Api.GetStringAsync(new Uri(path, UriKind.Relative), cancellation);
        return (Stopwatch.GetElapsedTime(startedAt).TotalMilliseconds, csv.Count(c => c == '\n') - 1);
    }

    private static async Task<double> TimePassAsync(BenchCluster cluster, string email, CancellationToken cancellation)
    {
        var hash = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(hash, LearnerHash.From(new LearnerKey(email, null)).Email);
        await using var connection = new NpgsqlConnection($"{cluster.Postgres!.ConnectionString};Pooling=false;Command Timeout=600");
        await connection.OpenAsync(cancellation);
        await using var command = new NpgsqlCommand(OnePass, connection) { Parameters = { new() { Value = email }, new() { Value = hash } } };
        var startedAt = Stopwatch.GetTimestamp();
        await command.ExecuteScalarAsync(cancellation);
        return Stopwatch.GetElapsedTime(startedAt).TotalMilliseconds;
    }

    /// <summary>Follows the cursor to the last page.</summary>
    private static async Task<(double Milliseconds, int Events)> TimeRequestsAsync(
        BenchCluster cluster, string path, Func<string?, object> body, CancellationToken cancellation)
    {
        var (startedAt, events, after) = (Stopwatch.GetTimestamp(), new HashSet<string>(), default(string));
        do
        {
            using var response = await cluster.Nodes[0].Api.PostAsJsonAsync(path, body(after), cancellation);
            var page = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>(cancellation);
            if (page.GetProperty("unanswered").GetArrayLength() > 0)
            {
                throw new InvalidOperationException($"These subscriptions did not reply: {page.GetProperty("unanswered")}");
            }

            events.UnionWith(page.GetProperty("events").EnumerateArray()
                .Select(e => $"{e.GetProperty("subscription")} {e.GetProperty("event_id")}"));
            after = page.GetProperty("next").GetString();
        }
        while (after is not null);

        return (Stopwatch.GetElapsedTime(startedAt).TotalMilliseconds, events.Count);
    }
}
