using System.Text;
using System.Text.Json;
using LinqToDB.Data;
using Microsoft.Extensions.Logging.Abstractions;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Security.Encryption;
using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Domain.Verification;
using Webhook.Harness.Nodes;
using Webhook.Persistence;
using Webhook.Tests.Subscriptions.History;

namespace Webhook.Tests.Subscriptions.Verification;

/// <summary>Damage, failovers and concurrency. <c>StatementPropertyTests</c> checks random histories for false alarms.</summary>
[Trait("Category", "Gate")]
public sealed class DatabaseVerifierTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private NodeDatabase _settings = null!;
    private Database _database = null!;

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("DELETE FROM journal WHERE sequence_number = 10", "Recovery needs", "record 10")]
    [InlineData("DELETE FROM journal WHERE sequence_number = 4", "event history", "record 4")]
    [InlineData("DELETE FROM journal WHERE sequence_number IN (4, 5)", "no record", "sequence number 2")]
    [InlineData("DELETE FROM journal WHERE sequence_number = 5", "neither delivered", "sequence number 2")]
    [InlineData("DELETE FROM journal WHERE sequence_number >= 8", "latest", "record 8")]
    [InlineData("DELETE FROM journal", "latest", "records 1-8")]
    [InlineData("UPDATE journal SET manifest = 'zz9' WHERE sequence_number = 3", "corrupt", "record 3")]
    [InlineData("UPDATE journal SET identifier = 1 WHERE sequence_number = 9", "corrupt", "record 9")]
    [InlineData("UPDATE journal SET message = substr(message, 1, 20) WHERE sequence_number = 9", "corrupt", "record 9")]
    [InlineData("UPDATE journal SET message = substr(message, 1, length(message) - 2) WHERE sequence_number = 9", "not valid JSON", "record 9")]
    [InlineData("UPDATE journal SET deleted = 1 WHERE sequence_number = 9", "Recovery needs", "record 9")]
    [InlineData("UPDATE journal SET message = (SELECT message FROM journal WHERE sequence_number = 9) WHERE sequence_number = 11", "same number", "number 5")]
    [InlineData("UPDATE snapshot SET snapshot = substr(snapshot, 1, length(snapshot) - 1)", "snapshot", "corrupt")]
    [InlineData("UPDATE snapshot SET snapshot = NULL", "snapshot", "corrupt")]
    [InlineData("UPDATE snapshot SET sequence_number = 7", "snapshot", "corrupt")]
    [InlineData("UPDATE snapshot SET snapshot = CAST(replace(snapshot, 'learner-4', 'learner-9') AS BLOB)", "snapshot", "hashes")]
    public async Task Damage_is_named(string sql, string problem, string detail)
    {
        using var journal = await OpenAsync();
        for (var i = 0; i < 3; i++)
        {
            journal.Deliver(journal.Accept(1));
        }

        journal.Accept(1);
        // Saves the snapshot at record 8.
        await journal.DeleteDiscardedAsync();
        journal.Deliver(journal.Accept(1));
        journal.Accept(1);
        var sound = await journal.VerifyAsync();
        Assert.Empty(sound.Damage);
        Assert.Equal(new EventBalance(Delivered: 4, Queued: 2, 0, 0, 0, 0), sound.Balance);

        await ExecuteAsync(sql);
        Assert.Contains(
            (await journal.VerifyAsync()).Damage,
            text => text.Contains(problem, StringComparison.Ordinal) && text.Contains(detail, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_missing_snapshot_is_damage_once_records_are_swept()
    {
        using var journal = await OpenAsync();
        journal.Deliver(journal.Accept(3));
        journal.Now += TimeSpan.FromDays(4);
        await journal.SweepAsync();
        await ExecuteAsync("DELETE FROM snapshot");
        Assert.Contains("snapshot", (await journal.VerifyAsync()).Damage[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_drop_does_not_hide_an_event_that_lost_its_records()
    {
        using var journal = await OpenAsync();
        journal.Deliver(journal.Accept(1));
        journal.Deliver(journal.Accept(1));
        journal.Write(new EventDropped(journal.Accept(1)[0].EventId, journal.Now));
        await journal.DeleteDiscardedAsync();
        await journal.DeleteRecordsAsync(4, 5);
        Assert.Contains("sequence number 2", Assert.Single((await journal.VerifyAsync()).Damage), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_event_that_0_5_0_dropped_without_a_tombstone_is_accounted_for()
    {
        using var journal = await OpenAsync();
        journal.Write(new EventDropped(journal.Accept(1)[0].EventId, journal.Now));
        journal.Deliver(journal.Accept(1));
        await journal.DeleteDiscardedAsync();
        await journal.DeleteRecordsAsync(2, 2);
        var report = await journal.VerifyAsync();
        Assert.Empty(new[] { report }.Findings());
        Assert.Equal(new EventBalance(Delivered: 1, 0, 0, Removed: 1, 0, 0), report.Balance);
    }

    [Fact]
    public async Task Events_of_0_4_0_raise_no_alarm_when_they_are_numbered_dropped_and_swept()
    {
        using var journal = await OpenAsync();
        for (var i = 0; i < 4; i++)
        {
            journal.Write(new EventAccepted($"old-{i}", journal.Now, Encoding.UTF8.GetBytes("{}")));
        }

        journal.Deliver(journal.Held[0]);
        journal.Write(new EventsNumbered(journal.Now));
        journal.Deliver(journal.Held[0]);
        journal.Write(new EventDropped("old-2", journal.Now));
        journal.Deliver(journal.Accept(1));
        foreach (var days in new[] { 0, 4, 100 })
        {
            journal.Now += TimeSpan.FromDays(days);
            await journal.SweepAsync();
            Assert.Empty(new[] { await journal.VerifyAsync() }.Findings());
        }
    }

    [Fact]
    public async Task Expired_history_around_a_parked_event_is_sound()
    {
        using var journal = await OpenAsync();
        journal.Park(journal.Accept(1)[0]);
        journal.Deliver(journal.Accept(5));
        journal.Now += TimeSpan.FromDays(4);
        await journal.SweepAsync();
        journal.Now += TimeSpan.FromDays(120);
        journal.Deliver(journal.Accept(2));
        await journal.SweepAsync();
        var report = await journal.VerifyAsync();
        Assert.Empty(new[] { report }.Findings());
        Assert.Equal(new EventBalance(Delivered: 2, 0, Parked: 1, 0, Expired: 5, 0), report.Balance);
    }

    [Fact]
    public async Task Gaps_from_a_failover_are_warnings_before_and_after_a_sweep()
    {
        using var journal = await OpenAsync();
        journal.Deliver(journal.Accept(1));
        var deliveredLater = journal.Accept(1);
        var highest = journal.State.LastRecord;
        journal.Deliver(deliveredLater);
        journal.Deliver(journal.Accept(1));
        journal.Accept(1);
        journal.Deliver(journal.Accept(1));
        await journal.DeleteRecordsAsync(highest + 1, long.MaxValue);
        var keys = new KeyRing(new SecretsOptions(), _folder.Path, _database);
        await new LostRecords(_database, keys, new LaterClock(journal.Now - DateTimeOffset.UtcNow), NullLogger<LostRecords>.Instance)
            .RepairAsync("a", new SubscriptionSnapshot(journal.State, []), Lineage.None.ExistingAt(long.MaxValue));
        journal.Deliver(journal.Accept(1));
        foreach (var days in new[] { 0, 4 })
        {
            journal.Now += TimeSpan.FromDays(days);
            await journal.SweepAsync();
            var report = await journal.VerifyAsync();
            Assert.Empty(report.Damage);
            Assert.Contains(
                report.Warnings,
                text => text.Contains("failover", StringComparison.Ordinal)
                    && text.Contains("numbers 3, 5", StringComparison.Ordinal));
            Assert.Equal(6, report.Balance.Accepted);
        }
    }

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task A_sweep_during_the_check_does_not_look_like_damage(string provider)
    {
        using var journal = await OpenAsync(provider);
        // More than one page of records.
        for (var i = 0; i < 510; i++)
        {
            journal.Deliver(journal.Accept(1));
        }

        journal.Now += TimeSpan.FromDays(4);
        var report = await journal.VerifyAsync(progress =>
        {
            if (progress.Records == 1)
            {
                Task.Run(journal.SweepAsync).GetAwaiter().GetResult();
            }
        });
        Assert.Empty(new[] { report }.Findings());
        Assert.Equal(510, report.Balance.Delivered);
    }

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task Subscriptions_that_have_only_a_snapshot_or_a_list_row_left_are_damaged(string provider)
    {
        using var journal = await OpenAsync(provider);
        await journal.DeleteDiscardedAsync();
        await ExecuteAsync("UPDATE snapshot SET persistence_id = 'subscription-A'");
        await ExecuteAsync(
            "INSERT INTO webhook_subscriptions (id, host, phase, undelivered, parked, generation, sequence_number, updated_at) "
                + "VALUES ('listed', 'example.com', 'Idle', 0, 0, 1, 3, '2026-01-01')");
        Assert.Equal([("a", 0), ("A", 1), ("listed", 1)], (await Verifier.RunAsync(_settings)).Select(report => (report.Id, report.Damage.Count)));
    }

    [Theory]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task A_read_only_role_decrypts_the_secrets_of_a_running_node_and_finds_a_missing_key(string provider)
    {
        (await OpenAsync(provider)).Dispose();
        var role = $"reader_{Guid.NewGuid():N}"[..24];
        await using (var node = await ApiNode.StartAsync(
            $"--Webhook:Persistence:Provider={provider}", $"--Webhook:Persistence:ConnectionString={_settings.ConnectionString}"))
        {
            await node.OkAsync(
                HttpMethod.Put,
                "/v1/subscriptions/b",
                """{"callback_url":"https://example.com/hook","authorization":"Bearer 1","headers":{"X-Key":"2"}}""");
            var client = TestCertificate.Create("Client");
            await node.OkAsync(
                HttpMethod.Put,
                "/v1/subscriptions/b",
                JsonSerializer.Serialize(new { client_certificate = client.Pem, client_key = client.Key }));
            var isMySql = provider == DatabaseProvider.MySql;
            await ExecuteAsync(
                isMySql ? $"CREATE USER {role} IDENTIFIED BY 'secret'; GRANT SELECT ON * TO {role}"
                : $"CREATE ROLE {role} LOGIN PASSWORD 'secret'; GRANT SELECT ON ALL TABLES IN SCHEMA public TO {role}");
            _settings = _settings with { ConnectionString = $"{_settings.ConnectionString};{(isMySql ? "User ID" : "Username")}={role};Password=secret" };
            var report = Assert.Single(await Verifier.RunAsync(_settings));
            Assert.Equal((0, 3), (report.Damage.Count, report.Secrets));
        }

        await ExecuteAsync("DELETE FROM webhook_keys");
        Assert.Contains("is missing", Assert.Single((await Verifier.RunAsync(_settings)).Findings()), StringComparison.Ordinal);
    }

    private async Task<SimulatedJournal> OpenAsync(string provider = DatabaseProvider.Sqlite)
    {
        _settings = await EmptyDatabase.CreateAsync(provider, _folder);
        _database = Database.Open(provider, _settings.ConnectionString);
        await SchemaCreationService.CreateAsync(_database, CancellationToken.None);
        return new SimulatedJournal(_database, "a");
    }

    private async Task ExecuteAsync(string sql)
    {
        await using var connection = _database.Connect();
        await connection.ExecuteAsync(sql);
    }
}
