using System.Data.Common;
using System.Diagnostics;
using Microsoft.Data.Sqlite;
using Webhook.Cluster.Hosting;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

public sealed class ServiceCrashTests(ServiceDatabases databases, SharedNode shared) : IClassFixture<ServiceDatabases>, IClassFixture<SharedNode>
{
    /// <summary>More than a service needs to send everything that the test commits.</summary>
    private const int MostUses = 200;

    [Theory]
    [InlineData(ServiceDatabases.Sqlite, 0)]
    [InlineData(ServiceDatabases.PostgreSql, 0)]
    [InlineData(ServiceDatabases.MariaDb, 0)]
    [InlineData(ServiceDatabases.PostgreSql, 2)]
    public async Task Each_committed_event_arrives_in_order_wherever_the_service_dies_between_commit_and_deletion(string kind, int keepDays)
    {
        var keep = TimeSpan.FromDays(keepDays);
        var database = await databases.NewAsync(kind, keep);
        var committer = new LessonOutbox(database.Connect);
        var uses = 0;
        for (var isAlive = false; !isAlive; uses++)
        {
            var cluster = new FakeLessonEventSender();
            await database.CommitAsync(committer, Enumerable.Range(0, 6).Select(i => Lessons.Sample($"customer-{i % 2}", $"event-{i}")));
            var life = new Life(uses);
            await using (await ServiceInstance.StartAsync(life.Connecting(database.Connect), life.Sending(cluster), keep))
            {
                var handedOver = database.UntilHandedOverAsync();
                isAlive = await Task.WhenAny(life.Ended, handedOver) == handedOver;
                // The service finished its work before the crash point.
                life.End();
            }

            await database.EndLeaseAsync();
            await using (await ServiceInstance.StartAsync(database.Connect, cluster, keep))
            {
                await database.UntilHandedOverAsync();
            }

            await database.EndLeaseAsync();
            for (var customer = 0; customer < 2; customer++)
            {
                var arrived = cluster.Rendered.Where(e => e.SubscriptionId == $"customer-{customer}").Select(e => e.EventId).Distinct();
                Assert.Equal([$"event-{customer}", $"event-{customer + 2}", $"event-{customer + 4}"], arrived);
            }
        }

        // The crash points: the lease, the read, before and after each event is accepted, and the deletion.
        Assert.InRange(uses, 15, MostUses);
        if (keepDays > 0)
        {
            Assert.Equal([$"{6 * uses}"], await database.ReadAsync("SELECT count(*) FROM lesson_outbox_kept"));
        }
    }

    [Fact]
    public async Task A_process_that_is_killed_leaves_no_committed_event_behind()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await shared.Node.CreateAsync("killed-1", endpoint.Url);
        using var folder = new TempFolder();
        string[] command = ["sample", "sender", "--contact-point", shared.Node.Address, "--subscription", "killed-1", "--outbox", folder.File];
        var printed = new List<string>();
        using (var process = Process.Start(
            new ProcessStartInfo("dotnet", [typeof(Node).Assembly.Location, .. command, "--every", "00:00:00.002"])
            {
                RedirectStandardOutput = true
            })!)
        {
            while (printed.Count < 100 && await process.StandardOutput.ReadLineAsync() is { } line)
            {
                printed.Add(line);
            }

            process.Kill();
            printed.AddRange((await process.StandardOutput.ReadToEndAsync()).Split('\n'));
        }

        await new ServiceDatabase(() => new SqliteConnection($"Data Source={folder.File}")).EndLeaseAsync();
        var (code, output, error) = await CommandRunner.RunAsync([.. command, "--count", "1"]);
        Assert.True(code == 0, output + error);
        var committed = printed.Where(line => line.EndsWith(" committed", StringComparison.Ordinal)).Select(line => line.Split(' ')[2]).ToList();
        Assert.NotEmpty(committed);
        await Eventually.TrueAsync(() => !committed.Except(endpoint.All.Select(post => post.WebhookId)).Any(), "each committed event arrives");
    }

    /// <summary>Simulates a process that crashes before a given database or cluster call, and does nothing afterwards.</summary>
    private sealed class Life(int uses)
    {
        private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _left = uses;

        public Task Ended => _ended.Task;

        public void End() => Volatile.Write(ref _left, 0);

        public Func<DbConnection> Connecting(Func<DbConnection> connect) => () =>
        {
            Use();
            return connect();
        };

        public ILessonEventSender Sending(ILessonEventSender cluster) => new MortalSender(this, cluster);

        private void Use()
        {
            if (Interlocked.Decrement(ref _left) < 0)
            {
                _ended.TrySetResult();
                throw new InvalidOperationException("The process is dead.");
            }
        }

        private sealed class MortalSender(Life life, ILessonEventSender cluster) : ILessonEventSender
        {
            public Task<Receipt> SendAsync(LessonCompleted lesson, CancellationToken cancellation = default) => throw new NotSupportedException();

            public async Task<Receipt> SendAsync(RenderedEvent rendered, CancellationToken cancellation = default)
            {
                life.Use();
                var receipt = await cluster.SendAsync(rendered, cancellation);
                // The cluster has accepted the event, but the receipt is lost.
                life.Use();
                return receipt;
            }
        }
    }
}
