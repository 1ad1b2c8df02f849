using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Persistence;

namespace Webhook.Tests.Security;

/// <summary>Errors that quote a learner, followed through the API, the log and the journal.</summary>
[HasSystemTests]
public sealed class ErrorTextTests : IDisposable
{
    private const string Learner = "sample@example.com";
    private const string ReaderKey = "reader-key-of-this-test";
    private const string Subscription = "/v1/subscriptions/quoting";

    private readonly LogLines _log = new();

    public void Dispose() => _log.Dispose();

    [Fact]
    public async Task Only_a_preview_shows_the_message_of_the_transformation_library()
    {
        await using var node = await StartAsync(static _ => { });
        // Only a real event has the duplicate key, so the expression passes the check with the sample.
        const string transformation = "from_items([[user.email, 'learner'], [is_test() && 'none' || user.email, 'manager']])";
        await node.OkAsync(HttpMethod.Put, Subscription, JsonSerializer.Serialize(new { callback_url = "https://example.com/hook", transformation }));
        await SendAsync(node);

        Assert.DoesNotContain(Learner, await ReadAsync(node, KeyedNode.OperatorKey), StringComparison.Ordinal);
        var preview = await node.OkAsync(HttpMethod.Post, $"{Subscription}/preview", JsonSerializer.Serialize(new { transformation, @event = "event-1" }));
        Assert.Contains(Learner, preview.GetProperty("error").GetString(), StringComparison.Ordinal);
    }

    // old data: 0.6
    [Theory]
    [SystemTest]
    [InlineData(Outcome.TransformationFailed, ErrorKind.Other, false)]
    [InlineData(Outcome.TransformationFailed, ErrorKind.Other, true)]
    [InlineData(Outcome.Failed, ErrorKind.WrongAuthorization, false)]
    [Trait("Category", "Gate")]
    public async Task Stored_error_that_quotes_a_learner_is_hidden_from_readers_and_erased(
        Outcome outcome, ErrorKind kind, bool isDropped)
    {
        await using var node = await StartAsync(
            services => services.AddSingleton<IWebhookPoster>(new QuotingPoster(outcome, kind)));
        await node.CreateAsync("quoting", "https://example.com/hook");
        await SendAsync(node);
        Assert.DoesNotContain(Learner, await ReadAsync(node, ReaderKey), StringComparison.Ordinal);
        Assert.Contains(Learner, await ReadAsync(node, KeyedNode.OperatorKey), StringComparison.Ordinal);
        if (isDropped)
        {
            await node.OkAsync(HttpMethod.Delete, $"{Subscription}/events/event-1");
            await Eventually.TrueAsync(
                async () => !(await JournalAsync(node)).Contains("Sampleson", StringComparison.Ordinal),
                "the payload is deleted");
        }

        Assert.Contains(Learner, await JournalAsync(node), StringComparison.Ordinal);
        string? after = null;
        do
        {
            var request = JsonSerializer.Serialize(new { email = Learner, after });
            after = (await node.OkAsync(HttpMethod.Post, "/v1/erasures", request)).GetProperty("next").GetString();
        }
        while (after is not null);

        Assert.DoesNotContain(Learner, await ReadAsync(node, KeyedNode.OperatorKey), StringComparison.Ordinal);
        Assert.DoesNotContain(Learner, await JournalAsync(node), StringComparison.Ordinal);
    }

    private static async Task<string> ReadAsync(ApiNode node, string key)
    {
        node.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", key);
        return $"{await node.GetAsync("/v1/subscriptions")} {await node.GetAsync(Subscription)} {await node.GetAsync($"{Subscription}/attempts")}";
    }

    private static async Task<string> JournalAsync(ApiNode node) => string.Concat(
        (await node.Services.GetRequiredService<Database>().ReadAsync(
            connection => connection.QueryToListAsync<byte[]>("SELECT message FROM journal"), CancellationToken.None))
        .Select(Encoding.UTF8.GetString));

    private async Task<ApiNode> StartAsync(Action<IServiceCollection> replace)
    {
        var node = await ApiNode.StartAsync(
            folder: null,
            services => replace(services.AddSingleton<ILoggerProvider>(_log)),
            [
                .. KeyedNode.Keys, "--Logging:LogLevel:Default=Information",
                "--Webhook:ApiKeys:2:Name=prometheus", $"--Webhook:ApiKeys:2:Key={ReaderKey}", "--Webhook:ApiKeys:2:Role=reader",
            ]);
        node.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", KeyedNode.OperatorKey);
        return node;
    }

    /// <summary>Sends an event, and checks the log line of its failure.</summary>
    private async Task SendAsync(ApiNode node)
    {
        await node.SendAsync("quoting", "event-1");
        await Eventually.TrueAsync(() => _log.Any(line => line.Contains("event event-1 ", StringComparison.Ordinal)), "the failure is logged");
        Assert.DoesNotContain(_log, line => line.Contains(Learner, StringComparison.Ordinal));
    }

    private sealed class QuotingPoster(Outcome outcome, ErrorKind kind) : IWebhookPoster
    {
        public Task<PostResult> PostAsync(PostRequest request, CancellationToken cancellation) => Task.FromResult(
            new PostResult(outcome, null, $"Can not add property {Learner} to the object.", "", null, false, DateTimeOffset.UtcNow, TimeSpan.Zero)
            {
                ErrorKind = kind,
            });
    }
}
