using System.Buffers.Binary;
using System.Diagnostics;
using System.Net.Http.Json;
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

    /// <summary>The condition of <c>LearnerRecords.Candidates</c>, for the manifests that the seed writes.</summary>
    private const string OnePass = """
        SELECT count(*) FROM journal WHERE NOT deleted AND (manifest = 'xd1'
          OR manifest = 'es1' AND position($2 IN message) > 0
          OR manifest IN ('ea4', 'ed1') AND strpos(lower(encode(message, 'escape') COLLATE "C"), $1) > 0
          OR manifest = 'ed1' AND position('"late":'::bytea IN message) > 0)
        """;

    private long _lookups;

    public override string Name => name;

    public override string Description => description;

    public override async Task PrepareAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        var subscriptions = Math.Max(2, settings.Subscriptions ?? Subscriptions);
        await JournalSeed.RegisterAsync(cluster, subscriptions, EndpointPaths.Well, cancellation);
        var eventsEach = (int)Math.Max(1, (settings.Events ?? Events) / subscriptions);
        await new HistorySeed(subscriptions, eventsEach, summarizedWeeks).WriteAsync(cluster.Postgres!, cancellation);
        await cluster.Postgres!.RunAsync("VACUUM ANALYZE journal", cancellation);
        await cluster.Postgres!.RunAsync("CHECKPOINT", cancellation);
        await RunAsync(cluster, settings, cancellation);
    }

    public override async Task<Figures> RunAsync(BenchCluster cluster, BenchSettings settings, CancellationToken cancellation)
    {
        // Each round finds another customer's learner, so that the search has to wake the subscription.
        var email = HistorySeed.EmailOf(1 + (_lookups++ * 1_237 % (Math.Max(2, settings.Subscriptions ?? Subscriptions) - 1)), learner: 0);
        var pass = await TimePassAsync(cluster, email, cancellation);
        var (lookup, found) = await TimeRequestsAsync(cluster, "/v1/learners/search", after => new { email, after }, cancellation);
        var (erasure, erased) = await TimeRequestsAsync(cluster, "/v1/erasures", after => new { email, after, dry_run = true }, cancellation);
        return found == 0 || found != erased
            ? throw new InvalidOperationException($"The lookup found {found} events, and the erasure {erased}.")
            : new Figures
            {
                ["one pass, ms"] = pass,
                ["lookup, ms"] = lookup,
                ["lookup in passes"] = lookup / pass,
                ["erasure's dry run, ms"] = erasure,
                ["events found"] = found,
                ["journal, MB"] = await cluster.Postgres!.RunAsync("SELECT pg_total_relation_size('journal')", cancellation) / 1e6,
            };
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
        var (startedAt, events, after) = (Stopwatch.GetTimestamp(), 0, default(string));
        do
        {
            using var response = await cluster.Nodes[0].Api.PostAsJsonAsync(path, body(after), cancellation);
            var page = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>(cancellation);
            if (page.GetProperty("unanswered").GetArrayLength() > 0)
            {
                throw new InvalidOperationException($"These subscriptions did not reply: {page.GetProperty("unanswered")}");
            }

            events += page.GetProperty("events").GetArrayLength();
            after = page.GetProperty("next").GetString();
        }
        while (after is not null);

        return (Stopwatch.GetElapsedTime(startedAt).TotalMilliseconds, events);
    }
}
