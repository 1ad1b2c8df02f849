using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;
using Webhook.Messages;
using Webhook.Outbox;
using Webhook.Tests.Outbox;

namespace Webhook.Tests;

/// <summary>A service on PostgreSQL whose outbox keeps accepted events, and whose learners keep completing lessons.</summary>
internal sealed class BusyService : IAsyncDisposable
{
    private readonly ConcurrentQueue<(string Subscription, string EventId)> _committed = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _learners = [];
    private readonly IHost _host;

    private BusyService(string connectionString, IReadOnlyList<string> contactPoints)
    {
        Database = new ServiceDatabase(() => new NpgsqlConnection(connectionString));
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddLessonEventSender(new LessonEventSenderOptions { ContactPoints = [.. contactPoints] });
        builder.Services.AddLessonOutbox(Database.Connect, options => options.KeepAccepted = TimeSpan.FromDays(2));
        _host = builder.Build();
    }

    public ServiceDatabase Database { get; }

    private LessonOutbox Outbox => _host.Services.GetRequiredService<LessonOutbox>();

    public static async Task<BusyService> StartAsync(params IReadOnlyList<string> contactPoints)
    {
        var service = new BusyService((await new SharedPostgres().NewDatabaseAsync()).ConnectionString, contactPoints);
        await service.Outbox.CreateTableAsync();
        await service._host.StartAsync();
        return service;
    }

    /// <summary>The ids of a subscription's committed events, oldest first.</summary>
    public IReadOnlyList<string> EventsOf(string subscription) => [.. _committed.Where(e => e.Subscription == subscription).Select(e => e.EventId)];

    public Task CompleteAsync(LessonCompleted lesson) => Database.CommitAsync(Outbox, lesson);

    /// <summary>Completes a lesson for each subscription twice a second, until <see cref="StopLessonsAsync"/>.</summary>
    public void StartLessons(params string[] subscriptions) => _learners.Add(Task.Run(async () =>
    {
        for (var i = 0; !_stop.IsCancellationRequested; i++)
        {
            foreach (var subscription in subscriptions)
            {
                await CompleteAsync(Lessons.Sample(subscription, $"lesson-{i}"));
                _committed.Enqueue((subscription, $"lesson-{i}"));
            }

            await Task.Delay(500, CancellationToken.None);
        }
    }));

    /// <summary>Waits until a few more lessons are committed.</summary>
    public Task MoreLessonsAsync()
    {
        var target = _committed.Count + 12;
        return Eventually.TrueAsync(() => _committed.Count >= target, "more lessons are committed");
    }

    public async Task StopLessonsAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_learners);
    }

    public async ValueTask DisposeAsync()
    {
        await StopLessonsAsync();
        await _host.StopAsync();
        await ((IAsyncDisposable)_host).DisposeAsync();
        _stop.Dispose();
    }
}
