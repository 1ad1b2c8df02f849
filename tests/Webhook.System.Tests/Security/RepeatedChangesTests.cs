using System.Net;
using System.Security.Claims;
using System.Text;
using System.Text.Json;
using LinqToDB.Data;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Repair;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Learners;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;
using Webhook.Persistence;

namespace Webhook.Tests.Security;

/// <summary>The database goes back to an earlier copy while the node is running, as in a failover to a lagging standby.</summary>
[Trait("Category", "Gate")]
public sealed class RepeatedChangesTests : IAsyncLifetime, IDisposable
{
    private const string Id = "school";
    private const string Path = $"/v1/subscriptions/{Id}";

    private static readonly byte[] Payload = LessonPayload.Render(Lessons.Sample(Id, "lesson"));
    private static readonly string Learner = JsonSerializer.Serialize(
        new { id = EventFields.FromPayload(Payload).UserId });

    private readonly TempFolder _folder = new();
    private readonly SqliteConnection _standby = new("Data Source=:memory:");
    private ScriptedEndpoint _endpoint = null!;
    private ApiNode _node = null!;

    public async Task InitializeAsync()
    {
        _endpoint = await ScriptedEndpoint.StartAsync();
        _node = await ApiNode.StartAsync(_folder);
        await _node.CreateAsync(Id, _endpoint.Url);
        await _standby.OpenAsync();
    }

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        await _endpoint.DisposeAsync();
    }

    public void Dispose()
    {
        _standby.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task An_erasure_is_repeated_for_its_events_and_rejections_and_later_lessons_stay()
    {
        await SendAsync("delivered");
        await AwaitDeliveriesAsync(1);
        await _node.OkAsync(HttpMethod.Post, $"{Path}/pause");
        await SendAsync("queued");
        await RejectAsync("rejected");
        await DisconnectStandbyAsync();
        await _node.OkAsync(HttpMethod.Post, "/v1/erasures", Learner);
        await SendAsync("later");

        await FailOverAsync();
        Assert.Equal(["later"], await FindLearnerAsync());

        await RejectAsync("rejected");
        await RepeatAsync();
        Assert.Equal(["later", "rejected"], await FindLearnerAsync());
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public async Task An_erasure_is_repeated_with_mentions_only_if_it_had_the_option(bool withMentions, int left)
    {
        const string Email = "ida@example.com";
        await _node.OkAsync(HttpMethod.Put, Path, """{"event_types":["lesson.completed","review.due"]}""");
        await _node.OkAsync(HttpMethod.Post, $"{Path}/pause");
        var review = new { type = "review.due", timestamp = "2026-03-01T09:30:00Z", data = new { reviewer = Email } };
        await _node.OkAsync(HttpMethod.Post, $"{Path}/events", JsonSerializer.Serialize(review), "mention");
        await DisconnectStandbyAsync();
        await _node.OkAsync(
            HttpMethod.Post, "/v1/erasures", JsonSerializer.Serialize(new { email = Email, with_mentions = withMentions }));

        await FailOverAsync();

        var found = await _node.OkAsync(HttpMethod.Post, "/v1/learners/search", JsonSerializer.Serialize(new { email = Email }));
        Assert.Equal(left, found.GetProperty("related").GetArrayLength());
        Assert.Equal(left, (await _node.GetAsync(Path)).GetProperty("undelivered").GetInt32());
    }

    [Fact]
    public async Task A_revocation_is_repeated_and_the_replacement_link_keeps_working()
    {
        var leaked = await CreateLinkAsync();
        await DisconnectStandbyAsync();
        await _node.OkAsync(HttpMethod.Delete, $"{Path}/links");
        var replacement = await CreateLinkAsync();

        await FailOverAsync();
        Assert.False(await OpensAsync(leaked));
        Assert.True(await OpensAsync(replacement));

        // Another node's revocation, which this node does not remember.
        await new LinkRevocations(Get<Database>(), TimeProvider.System, Changes.NeverRepeated()).RevokeAsync(Id, default);
        await RepeatAsync();
        Assert.False(await OpensAsync(replacement));
    }

    [Fact]
    public async Task A_link_that_is_issued_before_a_revocation_is_repeated_keeps_working()
    {
        await DisconnectStandbyAsync();
        await _node.OkAsync(HttpMethod.Delete, $"{Path}/links");
        await CreateLinkAsync();
        var round = Get<RepairRounds>().Current;
        await RestoreStandbyAsync();
        Get<DatabaseLosses>().Suspect();

        var link = await CreateLinkAsync();

        await AwaitRepeatAsync(round);
        Assert.True(await OpensAsync(link));
    }

    [Fact]
    public async Task An_erasure_is_refused_until_the_repair_has_finished()
    {
        await SendAsync("delivered");
        await AwaitDeliveriesAsync(1);
        var stuck = Get<RepairRounds>().TrackState(Get<RepairRounds>().Current);
        Get<DatabaseLosses>().Suspect();

        var (status, problem) = await _node.CallAsync(HttpMethod.Post, "/v1/erasures", Learner);

        Assert.Equal(HttpStatusCode.ServiceUnavailable, status);
        Assert.Contains("failover", problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        stuck.Release();
        Assert.Equal(1, (await _node.OkAsync(HttpMethod.Post, "/v1/erasures", Learner)).GetProperty("events").GetArrayLength());
    }

    [Fact]
    public async Task An_erasure_that_a_failover_overtakes_reports_no_success()
    {
        await _node.OkAsync(HttpMethod.Post, $"{Path}/pause");
        await SendAsync("queued");
        var learner = new LearnerKey(Email: null, EventFields.FromPayload(Payload).UserId);

        var result = await Get<LearnerErasure>().RunAsync(
            learner, null, null, isDryRun: false, _ => Task.Run(Get<DatabaseLosses>().Suspect), default);

        Assert.Equal(CommandError.Unavailable, result.Rejection?.Reason);
    }

    [Fact]
    public async Task Audit_entries_and_sign_outs_come_back_once()
    {
        await DisconnectStandbyAsync();
        var now = DateTimeOffset.UtcNow;
        var session = CustomerSession.Create(new CustomerLink(Id, Generation: 1, "ops"), now.AddHours(1), now);
        await Get<SignOuts>().AddAsync(new ClaimsPrincipal(session));
        await _node.OkAsync(HttpMethod.Post, $"{Path}/pause");
        var audit = "";
        await Eventually.TrueAsync(
            async () => (audit = $"{await _node.GetAsync("/v1/audit")}").Contains("pause", StringComparison.Ordinal),
            "the entry is written");

        await FailOverAsync();
        await RepeatAsync();

        Assert.Equal(audit, $"{await _node.GetAsync("/v1/audit")}");
        Assert.True(await Get<SignOuts>().ContainsCustomerAsync(Session.GetId(session)!, default));
    }

    [Fact]
    public async Task An_opt_out_is_repeated_and_undoes_neither_a_corrected_address_nor_a_removal()
    {
        await SetContactAsync("stranger@example.com");
        await DisconnectStandbyAsync();
        var emailed = await Get<LinkIssuer>().IssueToContactAsync(await GetViewAsync(), TimeSpan.FromHours(1));
        Assert.Equal(HttpStatusCode.OK, await PostTokenAsync("/link/decline", emailed.Value!.Link.Split('#')[1]));

        await FailOverAsync();
        Assert.Equal("declined", await GetContactStatusAsync());

        // These changes go through another node, whose clock is behind.
        var elsewhere = new ContactTable(Get<Database>(), new LaterClock(TimeSpan.FromMinutes(-5)), Changes.NeverRepeated());
        await SetContactAsync("owner@example.com");
        var owner = CustomerLinks.HashContact(await GetViewAsync())!;
        await elsewhere.SaveStatusAsync(Id, owner, isVerified: true, force: false, default);
        await RepeatAsync();
        Assert.Equal("verified", await GetContactStatusAsync());

        await elsewhere.ClearAsync(Id, default);
        await RepeatAsync();
        Assert.Equal(0, await CountContactHashesAsync());
    }

    [Fact]
    public async Task A_removed_customer_stays_removed()
    {
        await SetContactAsync("former@example.com");
        await _node.OkAsync(HttpMethod.Post, $"{Path}/contact/verify", """{"email":"former@example.com"}""");
        await _node.OkAsync(HttpMethod.Post, $"{Path}/pause");
        await SendAsync("queued");
        await DisconnectStandbyAsync();
        await _node.OkAsync(HttpMethod.Delete, Path);
        await _node.OkAsync(HttpMethod.Post, $"{Path}/remove");

        await FailOverAsync();

        Assert.Equal(0, await CountContactHashesAsync());
        Assert.NotEqual(0, await Get<LinkRevocations>().ReadAsync(Id));
        Assert.Null((await GetViewAsync()).ContactEmail);
        await Eventually.TrueAsync(async () => await CountRowsWithAsync("Sampleson") == 0, "the payload is deleted again");
    }

    [Fact]
    public async Task A_replay_that_stopped_is_still_listed_and_a_dismissed_one_is_not()
    {
        var stopped = new StoredReplay { Subscription = Id, Id = "dismissed", Generation = 1, Run = 1, State = "stopped" };
        await Get<ReplayTable>().TrySaveAsync(stopped);
        await DisconnectStandbyAsync();
        await _node.OkAsync(HttpMethod.Delete, $"{Path}/replays/dismissed");
        await Get<ReplayTable>().TrySaveAsync(stopped with { Id = "stopped" });

        await FailOverAsync();

        var replays = (await _node.GetAsync($"{Path}/replays")).GetProperty("replays");
        Assert.Equal("stopped", Assert.Single(replays.EnumerateArray()).GetProperty("id").GetString());
    }

    [Fact]
    public async Task An_event_whose_replay_was_lost_is_listed_with_its_earlier_delivery()
    {
        await SendAsync("lesson-1");
        await AwaitDeliveriesAsync(1);
        await DisconnectStandbyAsync();
        await _node.OkAsync(HttpMethod.Post, $"{Path}/replay", """{"events":["lesson-1"]}""");
        await AwaitDeliveriesAsync(2);
        await SendAsync("lesson-2");
        await AwaitDeliveriesAsync(3);
        Assert.Equal(["lesson-2", "lesson-1"], await ListDeliveredAsync());

        await FailOverAsync();
        await GetViewAsync();

        Assert.Equal(["lesson-1"], await ListDeliveredAsync());

        async Task<List<string?>> ListDeliveredAsync() =>
        [
            .. (await _node.GetAsync($"{Path}/events?state=delivered")).GetProperty("events").EnumerateArray()
                .Select(e => e.GetProperty("event_id").GetString()),
        ];
    }

    private Task<JsonElement> AwaitDeliveriesAsync(int count) =>
        _node.AwaitAsync(Id, view => view.GetProperty("delivered").GetInt32() == count, "the delivery is recorded");

    private Task<JsonElement> SetContactAsync(string email) =>
        _node.OkAsync(HttpMethod.Put, Path, JsonSerializer.Serialize(new { contact_email = email }));

    private async Task<string?> GetContactStatusAsync() =>
        (await _node.GetAsync($"{Path}/contact")).GetProperty("status").GetString();

    private async Task<SubscriptionView> GetViewAsync()
    {
        SubscriptionView? view = null;
        await Eventually.TrueAsync(
            async () => (view = (await Get<SubscriptionClient>().AskAsync(new GetSubscription(Id), default)).Value) is not null,
            "the subscription replies");
        return view!;
    }

    private Task<long> CountContactHashesAsync() => CountAsync("webhook_contacts WHERE confirmed || declined <> ''");

    private Task<long> CountRowsWithAsync(string text) => CountAsync(
        $"(SELECT message AS data FROM journal UNION SELECT snapshot FROM snapshot) WHERE instr(data, CAST('{text}' AS BLOB))");

    private Task<long> CountAsync(string rows) =>
        Get<Database>().ReadAsync(connection => connection.ExecuteAsync<long>($"SELECT count(*) FROM {rows}"));

    private T Get<T>()
        where T : notnull => _node.Services.GetRequiredService<T>();

    private async Task DisconnectStandbyAsync()
    {
        await AwaitHeartbeatAsync();
        await using var primary = await OpenPrimaryAsync();
        primary.BackupDatabase(_standby);
    }

    private async Task FailOverAsync()
    {
        var round = Get<RepairRounds>().Current;
        await RestoreStandbyAsync();
        await AwaitRepeatAsync(round);
    }

    private async Task RestoreStandbyAsync()
    {
        await AwaitHeartbeatAsync();
        await using var primary = await OpenPrimaryAsync();
        await Eventually.TrueAsync(TryRestore, "the file is not locked");

        bool TryRestore() => Record.Exception(() => _standby.BackupDatabase(primary)) is null;
    }

    /// <summary>As after a restart of the database server, which loses nothing.</summary>
    private Task RepeatAsync()
    {
        var round = Get<RepairRounds>().Current;
        Get<DatabaseLosses>().Suspect();
        return AwaitRepeatAsync(round);
    }

    private Task AwaitRepeatAsync(int formerRound) => Eventually.TrueAsync(
        () => Get<RepairRounds>().Current > formerRound && !Get<RepairRounds>().Status.IsRepeatingChanges,
        "the changes are repeated", seconds: 90);

    private async Task AwaitHeartbeatAsync()
    {
        var heartbeats = new HashSet<long>();
        await Eventually.TrueAsync(async () => heartbeats.Add(await ReadAsync()) && heartbeats.Count == 2, "a heartbeat");

        Task<long> ReadAsync() =>
            Get<Database>().ReadAsync(connection => connection.ExecuteAsync<long>("SELECT max(seen_at) FROM webhook_members"));
    }

    private async Task<SqliteConnection> OpenPrimaryAsync()
    {
        var connection = new SqliteConnection($"Data Source={_folder.File};Pooling=false");
        await connection.OpenAsync();
        return connection;
    }

    private Task<JsonElement> SendAsync(string eventId) =>
        _node.OkAsync(HttpMethod.Post, $"{Path}/events", Encoding.UTF8.GetString(Payload), eventId);

    private async Task RejectAsync(string eventId)
    {
        var invalid = $$"""{"unknown":1,{{Encoding.UTF8.GetString(Payload)[1..]}}""";
        await _node.CallAsync(HttpMethod.Post, $"{Path}/events", invalid, eventId);
        await Eventually.TrueAsync(async () => (await FindLearnerAsync()).Contains(eventId), "the rejection is stored");
    }

    private async Task<List<string?>> FindLearnerAsync()
    {
        var found = await _node.OkAsync(HttpMethod.Post, "/v1/erasures", $$"""{"dry_run":true,{{Learner[1..]}}""");
        return [.. found.GetProperty("events").EnumerateArray().Select(e => e.GetProperty("event_id").GetString()).Order()];
    }

    private async Task<string> CreateLinkAsync() =>
        (await _node.OkAsync(HttpMethod.Post, $"{Path}/link")).GetProperty("link").GetString()!.Split('#')[1];

    private async Task<bool> OpensAsync(string token) => await PostTokenAsync("/link", token) == HttpStatusCode.Redirect;

    private async Task<HttpStatusCode> PostTokenAsync(string path, string token)
    {
        using var handler = new HttpClientHandler { AllowAutoRedirect = false, UseCookies = false };
        using var browser = new HttpClient(handler) { BaseAddress = _node.Http.BaseAddress };
        browser.DefaultRequestHeaders.Add("Origin", browser.BaseAddress!.GetLeftPart(UriPartial.Authority));
        using var form = new FormUrlEncodedContent([new("token", token)]);
        using var response = await browser.PostAsync(new Uri(path, UriKind.Relative), form);
        return response.StatusCode;
    }
}
