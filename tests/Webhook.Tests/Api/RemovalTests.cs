using System.Net;
using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Security;
using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Persistence;
using Webhook.Tests.Subscriptions.History;

namespace Webhook.Tests.Api;

public sealed class RemovalTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Settings = """
        {"callback_url":"http://127.0.0.1:9/former","authorization":"Bearer former","contact_email":"former@example.com",
         "filter":"user.id != 'former'","transformation":"user","headers":{"X-Former":"1"},"pause":true}
        """;

    private static readonly string[] Traces = ["former", "Former", "user", "_set\":true"];

    private readonly ApiNode _node = shared.Node;
    private readonly string _id = $"removed-{Guid.NewGuid():N}";

    private string Path => $"/v1/subscriptions/{_id}";

    [Fact]
    public async Task Removing_deletes_the_settings_events_and_contact_and_revokes_the_links()
    {
        await CreateCancelledAsync();
        var before = $"{await _node.GetAsync(Path)}";
        Assert.All(Traces, trace => Assert.Contains(trace, before, StringComparison.Ordinal));
        Assert.Equal(1, await CountContactsAsync());

        var (code, output, _) = await RemoveAsync();

        Assert.Equal(0, code);
        Assert.Contains("removed", output, StringComparison.Ordinal);
        var view = await _node.GetAsync(Path);
        Assert.All(Traces, trace => Assert.DoesNotContain(trace, $"{view}", StringComparison.Ordinal));
        Assert.Equal(("Cancelled", 0), (view.GetProperty("phase").GetString(), view.GetProperty("undelivered").GetInt32()));
        Assert.Equal(0, await CountContactsAsync());
        Assert.True(await _node.Services.GetRequiredService<LinkRevocations>().ReadAsync(_id) > 0);
        await Eventually.TrueAsync(
            async () => (await _node.GetAsync($"/v1/audit?subscription={_id}")).GetProperty("changes").EnumerateArray().Any(
                entry => entry.GetProperty("change").GetString() == "remove a former customer"
                    && entry.GetProperty("discarded").GetString() == "#1 queued"),
            "the removal is audited with its discarded event");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Removing_deletes_delivered_and_filtered_events_even_after_an_earlier_release_has_kept_them(bool isRemoved)
    {
        using var journal = new SimulatedJournal(_node.Services.GetRequiredService<Database>(), _id);
        journal.Now = DateTimeOffset.UtcNow;
        // More records than one transaction deletes.
        for (var i = 0; i < 300; i++)
        {
            journal.Deliver(journal.Accept(1));
        }

        var payload = """{"user":{"id":"learner-1"}}"""u8.ToArray();
        journal.Write(new EventAccepted("filtered", journal.Now, payload) { Number = 301, IsFiltered = true });
        journal.Write(new SubscriptionCancelled(journal.Now) { RetainedFrom = journal.Now });
        if (isRemoved)
        {
            journal.Write(new SubscriptionCreated(2, new(RemovalRules.Url, null, 1, null, null, null), journal.Now));
            journal.Write(new SubscriptionCancelled(journal.Now) { RetainedFrom = journal.Now });
        }

        await journal.SaveSnapshotAsync(withDiscarded: false);
        Assert.Equal(2, await CountResultsAsync());

        await _node.OkAsync(HttpMethod.Post, $"{Path}/remove");

        Assert.Equal(0, await _node.Services.GetRequiredService<Database>().ReadAsync(connection => connection.ExecuteAsync<long>(
            $"SELECT COUNT(*) FROM journal WHERE persistence_id = 'subscription-{_id}' AND INSTR(message, 'learner-') > 0")));
        Assert.Equal(0, await CountResultsAsync());

        async Task<int> CountResultsAsync() =>
            (await _node.OkAsync(HttpMethod.Post, "/v1/learners/search", $$"""{"id":"learner-1","subscription":"{{_id}}"}"""))
                .GetProperty("events").GetArrayLength();
    }

    [Fact]
    public async Task A_second_removal_succeeds_and_changes_nothing()
    {
        await CreateCancelledAsync();
        var first = await _node.OkAsync(HttpMethod.Post, $"{Path}/remove");

        Assert.Equal($"{first}", $"{await _node.OkAsync(HttpMethod.Post, $"{Path}/remove")}");
    }

    [Fact]
    public async Task A_subscription_that_is_not_cancelled_is_not_removed()
    {
        await _node.OkAsync(HttpMethod.Put, Path, Settings);

        var (code, _, error) = await RemoveAsync();

        Assert.Equal(1, code);
        Assert.Contains("Cancel it first", error, StringComparison.Ordinal);
        Assert.True((await _node.GetAsync(Path)).GetProperty("authorization_set").GetBoolean());
    }

    [Fact]
    public async Task A_removed_id_stays_taken_and_a_returning_customer_gets_no_old_setting()
    {
        const string url = """{"callback_url":"http://127.0.0.1:9/new"}""";
        await CreateCancelledAsync();
        await _node.OkAsync(HttpMethod.Post, $"{Path}/remove");

        Assert.Equal(HttpStatusCode.Conflict, (await _node.CallAsync(HttpMethod.Put, Path, url)).Status);
        Assert.Equal(HttpStatusCode.Conflict, (await _node.CallAsync(HttpMethod.Put, $"{Path}?discard=true", url)).Status);
        Assert.Equal(HttpStatusCode.UnprocessableEntity, (await _node.CallAsync(HttpMethod.Put, Path, "{}")).Status);
        var returned = await _node.OkAsync(HttpMethod.Put, $"{Path}?discard=false", url);

        Assert.All(Traces, trace => Assert.DoesNotContain(trace, $"{returned}", StringComparison.Ordinal));
        Assert.Equal(0, returned.GetProperty("undelivered").GetInt32());
    }

    private async Task CreateCancelledAsync()
    {
        await _node.OkAsync(HttpMethod.Put, Path, Settings);
        await _node.OkAsync(HttpMethod.Post, $"{Path}/contact/verify", """{"email":"former@example.com"}""");
        await _node.SendAsync(_id, "queued");
        await _node.OkAsync(HttpMethod.Delete, Path);
    }

    private Task<(int Code, string Output, string Error)> RemoveAsync() =>
        CommandRunner.RunAsync("subscription", "remove", _id, "--url", $"{_node.Http.BaseAddress}");

    private Task<long> CountContactsAsync() => _node.Services.GetRequiredService<Database>().ReadAsync(
        connection => connection.ExecuteAsync<long>(
            $"""
            SELECT COUNT(*) FROM webhook_contacts
            WHERE id = '{_id}' AND confirmed || declined || told || verification_sent_to <> ''
            """));
}
