using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Webhook.Messages;
using Webhook.Outbox;
using Webhook.Tests.Outbox;

namespace Webhook.Tests.Released;

public sealed class ReleasedOutboxTests(SharedNode shared) : IClassFixture<SharedNode>, IDisposable
{
    private static readonly string[] EventIds = [.. Enumerable.Range(1, 20).Select(i => $"event-{i}")];

    private readonly TempFolder _folder = new();
    private readonly string _subscription = $"outbox-{Guid.NewGuid():N}";

    public void Dispose() => _folder.Dispose();

    [Theory]
    [EachReleased(Since = "0.5.0", Take = Releases.OldestAndNewest)]
    [Trait("Category", "Gate")]
    public async Task Current_outbox_sends_the_events_that_a_released_outbox_stored(string version)
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await shared.Node.CreateAsync(_subscription, endpoint.Url);
        await using (var service = await ReleasedSender.StartOutboxAsync(version, _folder.File))
        {
            await CommitEventsAsync(service);
        }

        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddLessonEventSender(new LessonEventSenderOptions { ContactPoints = [shared.Node.Address] });
        builder.Services.AddLessonOutbox(() => new SqliteConnection($"Data Source={_folder.File}"));
        using var host = builder.Build();
        await host.StartAsync();
        await AssertDeliveredAsync(endpoint);
        await host.StopAsync();
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Released_outbox_sends_the_events_that_the_current_outbox_kept_and_queued_again()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await shared.Node.CreateAsync(_subscription, endpoint.Url);
        var database = new ServiceDatabase(() => new SqliteConnection($"Data Source={_folder.File}"));
        var options = new LessonOutboxOptions { KeepAccepted = TimeSpan.FromDays(2) };
        var outbox = new LessonOutbox(database.Connect, options);
        await outbox.CreateTableAsync();
        await database.CommitAsync(outbox, EventIds.Select(eventId => Lessons.Sample(_subscription, eventId)));
        await using (await ServiceInstance.StartAsync(database.Connect, new FakeLessonEventSender(), options.KeepAccepted))
        {
            await database.UntilHandedOverAsync();
        }

        await outbox.ResendAsync(DateTimeOffset.MinValue);
        await new OutboxTable(database.Connect).MeasureBacklogAsync(DateTimeOffset.UtcNow, CancellationToken.None);
        await using var service = await ReleasedSender.StartOutboxAsync(ReleasedState.Previous.Version, _folder.File, shared.Node.Address);
        await AssertDeliveredAsync(endpoint);
    }

    [Theory]
    [EachReleased(Since = "0.5.0", Take = Releases.InBetween)]
    public Task Current_outbox_sends_the_events_of_any_other_release(string version) =>
        Current_outbox_sends_the_events_that_a_released_outbox_stored(version);

    private async Task CommitEventsAsync(ReleasedSender service)
    {
        foreach (var eventId in EventIds)
        {
            Assert.Equal("Committed", await service.SendAsync(_subscription, eventId));
        }
    }

    private async Task AssertDeliveredAsync(ScriptedEndpoint endpoint)
    {
        await endpoint.CountAsync(EventIds.Length);
        Assert.Equal(EventIds, endpoint.All.Select(post => post.WebhookId));
        Assert.All(endpoint.All, post => Assert.Equal(LessonPayload.Render(Lessons.Sample(_subscription, post.WebhookId)), post.Body));
    }
}
