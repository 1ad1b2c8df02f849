using System.Text.Json.Nodes;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Webhook.Messages;
using Webhook.Outbox;

namespace LessonService.Tests;

/// <summary>Checks the service's events with a real outbox and a fake sender, so that no cluster is needed.</summary>
public sealed class AttemptTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();

    // Without pooling, no connection keeps the file open after the test.
    private string Database => $"Data Source={Path.Combine(_folder.FullName, "lessons.db")};Pooling=false";

    [Fact]
    public async Task Saving_an_attempt_sends_a_valid_event()
    {
        var sender = new FakeLessonEventSender();
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddSingleton<ILessonEventSender>(sender);
        builder.Services.AddLessonOutbox(() => new SqliteConnection(Database));
        using var host = builder.Build();
        var attempts = await StartAsync(host);

        await attempts.SaveAsync(new Attempt("customer-1", "1", "Sample Sampleson", "1000", "A Sample Lesson"));

        var sent = await FirstEventAsync(sender);
        Assert.Null(EventCheck.Check(sent).Fault); // the cluster's own validation
        Assert.Equal(("customer-1", "attempt-1"), (sent.SubscriptionId, sent.EventId));
        Assert.Equal("1000", (string?)JsonNode.Parse(sent.Payload.Span)!["lesson"]!["id"]);

        await host.StopAsync();
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private async Task<AttemptStore> StartAsync(IHost host)
    {
        var outbox = host.Services.GetRequiredService<LessonOutbox>();
        await outbox.CreateTableAsync();
        var attempts = new AttemptStore(Database, outbox);
        await attempts.CreateTableAsync();
        await host.StartAsync();
        return attempts;
    }

    /// <summary>Waits, because the outbox sends in the background.</summary>
    private static async Task<RenderedEvent> FirstEventAsync(FakeLessonEventSender sender)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (sender.Rendered.Count == 0)
        {
            await Task.Delay(10, timeout.Token);
        }

        return sender.Rendered[0];
    }
}
