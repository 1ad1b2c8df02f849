using System.Net;
using System.Text;
using System.Text.Json;
using System.Web;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Delivery;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Messages;

namespace Webhook.Tests.Released;

/// <summary>What <see cref="ReleasedDatabaseTests"/> checks on a node that has opened a released database.</summary>
internal sealed class ReleasedDatabasePromises(ReleasedState released, JsonElement contents, ApiNode node)
{
    private const string Operators = "_operations";

    public async Task Every_subscription_and_event_is_there()
    {
        var subscriptions = contents.GetProperty("subscriptions");
        await node.Services.GetServices<IHostedService>().OfType<SubscriptionListBackfill>().Single().RunAsync(CancellationToken.None);
        await Eventually.TrueAsync(
            async () => await ReasonsAsync(node) is { Count: > 0 } reasons && reasons.All(reason => reason is not null),
            "the list says why subscriptions are suspended");
        // The operators' subscription is told at once what waited for it in the others, so it holds more than is listed.
        Assert.Empty(Undelivered(subscriptions, Operators).Except(await ListAsync(node, Operators, "undelivered")));
        foreach (var (id, listed) in OfCustomers(subscriptions))
        {
            await AssertViewAsync(node, id, listed.GetProperty("view"));
            await AssertFollowUpsAsync(node, id);
            foreach (var state in listed.GetProperty("events").EnumerateObject())
            {
                Assert.Equal(Line(id, state.Name, Texts(state.Value)), Line(id, state.Name, await ListAsync(node, id, state.Name)));
            }

            foreach (var eventId in Texts(listed.GetProperty("events").GetProperty("parked")))
            {
                var email = JsonElement.Parse(released.EventOf(id, eventId).Payload.Span).GetProperty("user").GetProperty("email").GetString();
                var found = await SearchAsync(node, email!);
                Assert.Contains($"{id} {eventId} parked", found.Select(e => Fields(e, "subscription", "event_id", "state")));
            }
        }
    }

    public async Task Every_event_is_still_a_duplicate()
    {
        var subscriptions = contents.GetProperty("subscriptions");
        foreach (var (id, listed) in OfCustomers(subscriptions).Where(s => s.Listed.GetProperty("view").GetProperty("phase").GetString() != "Cancelled"))
        {
            foreach (var eventId in listed.GetProperty("events").EnumerateObject()
                .SelectMany(state => state.Value.EnumerateArray())
                .Select(e => e.GetString()!))
            {
                var payload = Encoding.UTF8.GetString(released.EventOf(id, eventId).Payload.Span);
                var receipt = await node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/events", payload, eventId);
                Assert.Equal((id, eventId, "duplicate"), (id, eventId, receipt.GetProperty("receipt").GetString()));
            }

            await AssertViewAsync(node, id, listed.GetProperty("view"));
        }
    }

    public async Task Events_arrive_as_they_were_accepted_with_their_header_values_and_signatures()
    {
        var about = contents.GetProperty("about");
        var subscriptions = contents.GetProperty("subscriptions");
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await using var tokenServer = await ScriptedEndpoint.StartAsync(_ => new Reply(200, """{"access_token":"token-1"}"""));
        foreach (var (id, listed) in OfCustomers(subscriptions))
        {
            var before = endpoint.All.Count;
            var expected = Undelivered(subscriptions, id).Concat(Texts(listed.GetProperty("events").GetProperty("parked")))
                .Where(eventId => !HasUnselectedType(id, eventId)).ToList();
            var view = listed.GetProperty("view");
            var usesOAuth = view.TryGetProperty("oauth", out var oauth);
            if (usesOAuth)
            {
                await node.OkAsync(
                    HttpMethod.Put,
                    $"/v1/subscriptions/{id}",
                    JsonSerializer.Serialize(new { oauth = new { token_url = tokenServer.UrlOf(id) }, keep_credentials = true }));
            }

            // Creates the cancelled one again, which goes on with what it holds, and changes the others.
            var move = JsonSerializer.Serialize(new { callback_url = endpoint.Url, keep_credentials = true });
            await node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}?discard=false", move);
            await node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/resume");
            await node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/replay", """{"all":true}""");
            await Eventually.TrueAsync(() => endpoint.All.Count - before >= expected.Count, $"the events of {id} arrive");
            var events = endpoint.All.Skip(before).ToList();
            Assert.Equal(Line(id, "sent", expected.Order()), Line(id, "sent", events.Select(e => e.WebhookId).Order()));
            if (listed.TryGetProperty("statement", out var statement))
            {
                Assert.All(
                    events,
                    e => Assert.Contains(
                        $"\n{e.Headers["webhook-sequence"]},\"=\"\"{e.WebhookId}\"\"\",",
                        statement.GetString(),
                        StringComparison.Ordinal));
            }
            else
            {
                // Versions before 0.5.0 stored no sequence numbers.
                Assert.Equal(Enumerable.Range(1, expected.Count), events.Select(e => int.Parse(e.Headers["webhook-sequence"])).Order());
            }

            Assert.All(events, e => Assert.Equal(ExpectedBody(view, e.WebhookId), e.Body));

            await node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/test");
            string?[] secrets = view.GetProperty("secret_set").GetBoolean()
                ? [about.GetProperty("secret").GetString(), about.TryGetProperty($"old_secret_of_{id}", out var old) ? old.GetString() : null]
                : [];
            var authorization = view.GetProperty("authorization_set").GetBoolean() ? about.GetProperty("authorization").GetString() : null;
            if (usesOAuth)
            {
                var client = Encoding.UTF8.GetBytes($"{oauth.GetProperty("client_id")}:{about.GetProperty($"client_secret_of_{id}")}");
                var tokenRequest = tokenServer.All.First(post => post.Subscription == id);
                Assert.Equal($"Basic {Convert.ToBase64String(client)}", tokenRequest.Headers["Authorization"]);
                Assert.Equal(
                    oauth.TryGetProperty("audience", out var audience) ? audience.GetString() : null,
                    HttpUtility.ParseQueryString(Encoding.UTF8.GetString(tokenRequest.Body))["audience"]);
                authorization = "Bearer token-1";
            }

            var headers = view.TryGetProperty("headers_set", out var names) ? Texts(names) : [];
            Assert.All(endpoint.All.Skip(before), post => Assert.All(headers, name => Assert.Equal(about.GetProperty(name).GetString(), post.Headers[name])));
            Assert.All(endpoint.All.Skip(before), post => AssertHeaders(post, authorization, [.. secrets.OfType<string>().Select(s => new Secret(s))]));
        }

        await node.CreateAsync(Operators, endpoint.Url);
        await Eventually.TrueAsync(
            () => Undelivered(subscriptions, Operators).All(id => endpoint.All.Any(post => post.WebhookId == id)),
            "operators get what waited for them");
    }

    public async Task Delivery_statements_keep_every_line_that_the_released_version_returned()
    {
        foreach (var subscription in contents.GetProperty("subscriptions").EnumerateObject())
        {
            var csv = await node.Http.GetByteArrayAsync(
                new Uri($"/v1/subscriptions/{subscription.Name}/statement?since=2026-01-01T00:00:00Z", UriKind.Relative));
            var lines = Encoding.UTF8.GetString(csv).Split("\r\n");
            // There may be more: 0.5.0 wrongly omitted some events.
            Assert.All(subscription.Value.GetProperty("statement").GetString()!.Split("\r\n"), line => Assert.Single(lines, today => today == line));
        }
    }

    public async Task Rejections_and_contacts_are_kept_and_a_dropped_event_stays_dropped()
    {
        foreach (var subscription in contents.GetProperty("subscriptions").EnumerateObject())
        {
            var (path, listed) = ($"/v1/subscriptions/{subscription.Name}", subscription.Value);
            Assert.Equal(Fields(listed.GetProperty("contact"), "email", "status"), Fields(await node.GetAsync($"{path}/contact"), "email", "status"));
            Assert.Equal(Rejections(listed.GetProperty("rejections")), Rejections(await node.GetAsync($"{path}/rejections")));
        }

        var queued = await node.GetAsync("/v1/subscriptions/paths/events/v-2");
        Assert.Matches(@"""score"":0\.875,.*""via_path_id"":""20""", queued.GetRawText());
        Assert.Equal(HttpStatusCode.NotFound, (await node.CallAsync(HttpMethod.Get, "/v1/subscriptions/paths/events/v-3")).Status);

        static List<string> Rejections(JsonElement response) => [.. response.GetProperty("rejections").EnumerateArray().Select(Rejection)];
    }

    public async Task Sequence_number_of_a_dropped_event_is_not_reused()
    {
        // The dropped event had the sequence number 3.
        await node.SendAsync("paths", "v-4");
        Assert.Contains(
            "\n4,\"=\"\"v-4",
            await node.Http.GetStringAsync(
                new Uri("/v1/subscriptions/paths/statement?since=2026-01-01T00:00:00Z", UriKind.Relative)),
            StringComparison.Ordinal);
    }

    public async Task Checkpoints_are_kept_a_rejected_learner_is_found_and_an_erased_learner_stays_erased()
    {
        const string Rejected = "learner998@example.com";
        var checkpoint = (await node.GetAsync("/v1/outboxes/lessons-1/checkpoint")).GetProperty("checkpoint");
        Assert.Equal(
            contents.GetProperty("about").GetProperty("checkpoint_of_lessons-1").GetDateTimeOffset(),
            checkpoint.GetProperty("time").GetDateTimeOffset());

        var listed = contents.GetProperty("subscriptions").GetProperty("found").GetProperty(Rejected);
        Assert.Equal(listed.EnumerateArray().Select(Describe), (await FindAsync(Rejected)).Select(Describe));

        // The erased event had the sequence number 2.
        Assert.DoesNotContain(await FindAsync("learner198@example.com"), found => found.GetProperty("subscription").GetString() == "found");
        Assert.Equal(HttpStatusCode.NotFound, (await node.CallAsync(HttpMethod.Get, "/v1/subscriptions/found/events/f-3")).Status);
        Assert.Contains(await FindAsync("learner199@example.com"), found => Fields(found, "subscription", "event_id", "number") == "found f-4 3");

        static string Describe(JsonElement found) =>
            $"{Fields(found, "subscription", "event_id", "state", "at", "path")} {Rejection(found.GetProperty("rejection"))}";

        Task<List<JsonElement>> FindAsync(string email) => SearchAsync(node, email, since: "2026-01-01T00:00:00Z");
    }

    public async Task Filtered_event_can_be_replayed()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await node.OkAsync(HttpMethod.Put, "/v1/subscriptions/filtered", JsonSerializer.Serialize(new { callback_url = endpoint.Url }));
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/filtered/replay", """{"events":["x-1"]}""");
        await Eventually.TrueAsync(() => endpoint.All.Any(post => post.WebhookId == "x-1"), "the replayed event arrives");
        Assert.Equal(BodyOf(released.EventOf("filtered", "x-1"), null), Assert.Single(endpoint.All, post => post.WebhookId == "x-1").Body);
    }

    public async Task Certificates_and_resolved_rejections_are_kept()
    {
        var certificates = contents.GetProperty("about").GetProperty("certificates_of_mutual");
        var mutual = await node.GetAsync("/v1/subscriptions/mutual");
        Assert.Equal(certificates.GetProperty("trusted_ca").GetString(), mutual.GetProperty("trusted_ca")[0].GetProperty("pem").GetString());
        Assert.Equal(certificates.GetProperty("client_certificate").GetString(), mutual.GetProperty("client_certificate").GetProperty("pem").GetString());

        var rejections = (await node.GetAsync("/v1/subscriptions/resolved/rejections")).GetProperty("rejections").EnumerateArray();
        Assert.Equal(
            "j-1",
            Assert.Single(rejections, r => r.TryGetProperty("resolved", out var resolved) && resolved.GetBoolean())
                .GetProperty("event_id").GetString());
    }

    public async Task Retired_outbox_stays_retired()
    {
        var outboxes = (await node.GetAsync("/v1/outboxes")).GetProperty("outboxes").EnumerateArray();
        var retired = Assert.Single(outboxes, outbox => outbox.GetProperty("retired").GetBoolean());
        Assert.Equal("retired-1", retired.GetProperty("id").GetString());
    }

    public async Task Replays_are_kept()
    {
        string[] fields = ["id", "state", "since", "until", "started_at", "queued", "already_queued", "expired", "filtered"];
        var subscriptions = contents.GetProperty("subscriptions");
        Assert.NotEmpty(Describe(subscriptions.GetProperty("corrected").GetProperty("replays")));
        foreach (var (id, listed) in OfCustomers(subscriptions))
        {
            var replays = await node.GetAsync($"/v1/subscriptions/{id}/replays");
            Assert.Equal(Describe(listed.GetProperty("replays")), Describe(replays));
        }

        List<string> Describe(JsonElement response) =>
            [.. response.GetProperty("replays").EnumerateArray().Select(replay => Fields(replay, fields))];
    }

    public async Task Events_keep_their_types()
    {
        var events = (await node.GetAsync("/v1/subscriptions/typed/events?state=all")).GetProperty("events").EnumerateArray();
        Assert.Equal(
            ["y-2 course.completed", "y-4 course.completed", "y-5 course.completed"],
            events.Where(e => e.TryGetProperty("type", out _)).Select(e => Fields(e, "event_id", "type")).Order());

        var found = await node.OkAsync(HttpMethod.Post, "/v1/learners/search", """{"id":"995","subscription":"typed"}""");
        Assert.Equal(["y-2", "y-4"], found.GetProperty("events").EnumerateArray().Select(e => Fields(e, "event_id")).Order());
    }

    /// <summary>Version 0.21.0 left the records of delivered events and attempts behind.</summary>
    public async Task Repeated_removal_leaves_no_earlier_record()
    {
        await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/removed/remove");

        var client = node.Services.GetRequiredService<SubscriptionClient>();
        var journal = node.Services.GetRequiredService<JournalReader>();
        var start = await client.AskAsync(new GetGenerationStart("removed"), default);
        var first = await journal.ReadAsync(new("removed", 1, long.MaxValue)).FirstAsync();
        Assert.Equal(start.Value!.Record, first.Record);
    }

    /// <summary>Version 0.22.0 stored one filter and one transformation for all of a subscription's types.</summary>
    public async Task Shared_filter_and_transformation_give_the_same_bytes_before_and_after_a_change_of_types()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync();
        await node.CreateAsync("branching", endpoint.Url);
        var lesson = Encoding.UTF8.GetString(released.EventOf("branching", "y-1").Payload.Span);
        await AssertResultsAsync("before");

        await node.OkAsync(HttpMethod.Put, "/v1/subscriptions/branching", """
            {"event_types": ["lesson.completed", "course.assigned", "user.updated"],
             "expressions": {"user.updated": {"filter": null, "transformation": "{user: user.id}"}}}
            """);

        await AssertResultsAsync("after");

        async Task AssertResultsAsync(string round)
        {
            var before = endpoint.All.Count;
            await SendAsync($"{round}-low-score", lesson.Replace("87.50", "79", StringComparison.Ordinal));
            await SendAsync($"{round}-left-out", Assigned("0"));
            await SendAsync($"{round}-lesson", lesson);
            await SendAsync($"{round}-assigned", Assigned("7"));

            await Eventually.TrueAsync(() => endpoint.All.Any(post => post.WebhookId == $"{round}-assigned"), "the last event");
            Assert.Equal(
                [
                    """{"type":"lesson.completed","learner":"215","score":87.50}""",
                    """{"type":"course.assigned","learner":"7","timestamp":"2026-03-02T08:00:00Z"}""",
                ],
                endpoint.All.Skip(before).Select(post => Encoding.UTF8.GetString(post.Body)));
        }

        Task SendAsync(string eventId, string payload) =>
            node.OkAsync(HttpMethod.Post, "/v1/subscriptions/branching/events", payload, eventId);

        static string Assigned(string learner) =>
            $$"""{"type":"course.assigned","timestamp":"2026-03-02T08:00:00Z","user":{"id":"{{learner}}","name":"Ann"} }""";
    }

    public async Task Queued_event_of_an_unselected_type_is_parked_and_a_range_replay_skips_it()
    {
        const string path = "/v1/subscriptions/unselected";
        await node.AwaitAsync("unselected", view => view.GetProperty("undelivered").GetInt32() == 0, "the queue is empty");
        Assert.Equal(["y-2"], await ListAsync(node, "unselected", "parked"));
        Assert.Contains("no longer selected", $"{await node.GetAsync($"{path}/events/y-2")}", StringComparison.Ordinal);

        await node.OkAsync(HttpMethod.Post, $"{path}/pause");
        await node.OkAsync(HttpMethod.Post, $"{path}/replay", """{"since":"2026-01-01T00:00:00Z"}""");

        // Version 0.22.0 created the table without the column for this count.
        var replay = (await node.GetAsync($"{path}/replays")).GetProperty("replays")[0];
        Assert.Equal("1 1", Fields(replay, "queued", "unselected"));
    }

    /// <summary>A course that was still queued when its subscription went back to lessons with a transformation.</summary>
    private static bool HasUnselectedType(string id, string eventId) => (id, eventId) is ("unselected", "y-2");

    private byte[] ExpectedBody(JsonElement view, string eventId)
    {
        var id = view.GetProperty("id").GetString()!;
        if (id == "branching")
        {
            // What 0.22.0 delivers.
            return eventId == "y-1"
                ? """{"type":"lesson.completed","learner":"215","score":87.50}"""u8.ToArray()
                : """{"type":"course.completed","learner":"995","timestamp":"2026-03-01T09:30:00Z"}"""u8.ToArray();
        }

        var accepted = released.EventOf(id, eventId);
        if (view.TryGetProperty("event_types", out _) && !accepted.Payload.Span.StartsWith("{\"type\""u8))
        {
            byte[] labelled = [.. """{"type":"lesson.completed","""u8, .. accepted.Payload.Span[1..]];
            accepted = new RenderedEvent(id, eventId, labelled);
        }

        return BodyOf(accepted, view.TryGetProperty("transformation", out var expression) ? expression.GetString() : null);
    }

    /// <summary>Follows the cursor, because a search stops early on a busy machine.</summary>
    private static async Task<List<JsonElement>> SearchAsync(ApiNode node, string email, string? since = null)
    {
        List<JsonElement> found = [];
        string? after = null;
        do
        {
            var search = JsonSerializer.Serialize(new { email, since, after });
            var page = await node.OkAsync(HttpMethod.Post, "/v1/learners/search", search);
            found.AddRange(page.GetProperty("events").EnumerateArray());
            after = page.GetProperty("next").GetString();
        }
        while (after is not null);
        return found;
    }

    /// <summary>All but the operators' own subscription, which takes no lessons.</summary>
    private static IEnumerable<(string Id, JsonElement Listed)> OfCustomers(JsonElement subscriptions) =>
        subscriptions.EnumerateObject().Where(s => s.Name != Operators).Select(s => (s.Name, s.Value));

    /// <summary>Today's answer may say more, and says the same.</summary>
    private static async Task AssertViewAsync(ApiNode node, string id, JsonElement listed)
    {
        // The status is incomplete if the query for rejections times out.
        var view = await node.AwaitAsync(id, v => !v.TryGetProperty("rejections_unchecked", out _), "the status is complete");
        Assert.All(listed.EnumerateObject(), field =>
        {
            var isNull = !view.TryGetProperty(field.Name, out var today) || today.ValueKind == JsonValueKind.Null;
            // The retry that it waited for is due by now.
            var isSame = field.Name == "phase" && field.Value.GetString() == "Waiting" ? today.GetString() == "Delivering"
                : isNull ? field.Value.ValueKind == JsonValueKind.Null
                : IsKeptIn(field.Value, today) || IsKeptIn(field.Value, JsonElement.Parse(
                    // The last error has the current wording if it was recovered from the journal, and the old wording if from a snapshot.
                    today.GetRawText().Replace("HTTP 500 Internal Server Error.", "The endpoint answered 500.", StringComparison.Ordinal)));
            Assert.True(isSame, $"{id}: {field.Name} was {field.Value}, and is {today}.");
        });
    }

    /// <summary>Lookups and erasures skip all other records, so the ranges must cover what a full scan finds.</summary>
    private static async Task AssertFollowUpsAsync(ApiNode node, string id)
    {
        var journal = node.Services.GetRequiredService<JournalReader>();
        var start = await node.Services.GetRequiredService<SubscriptionClient>().AskAsync(new GetGenerationStart(id), default);
        var ranges = FollowUpScan.GetRanges(start.Value!, new RecordRange(1, long.MaxValue));
        var missed = await journal.ReadAsync(new(id, 1, long.MaxValue))
            .Where(row => !ranges.Exists(range => range.First <= row.Record && row.Record <= range.Last))
            .Where(row => row.Manifest != JournalRecords.Deleted && HistoryRecords.ReadParts(row).Any(IsFollowUp))
            .Select(row => $"{id}: record {row.Record}, {row.Manifest}")
            .ToListAsync();
        Assert.Empty(missed);

        static bool IsFollowUp(SubscriptionEvent part) =>
            part is ParkedEventReplayed or DeliveredEventReplayed or EventDropped or EventsErased
            || (part is EventsDelivered delivered && delivered.Deliveries.Any(delivery => delivery.Late is not null));
    }

    /// <summary>Objects may have gained fields, and messages may be reworded. All other values must be equal.</summary>
    private static bool IsKeptIn(JsonElement released, JsonElement today) => (released.ValueKind, today.ValueKind) switch
    {
        (JsonValueKind.Object, JsonValueKind.Object) => released.EnumerateObject().All(field =>
            today.TryGetProperty(field.Name, out var value) && (field.Name == "message" || IsKeptIn(field.Value, value))),
        (JsonValueKind.Array, JsonValueKind.Array) => released.GetArrayLength() == today.GetArrayLength()
            && released.EnumerateArray().Zip(today.EnumerateArray(), IsKeptIn).All(isKept => isKept),
        _ => JsonElement.DeepEquals(released, today),
    };

    /// <summary>Why the suspended subscriptions are so, as the list has it.</summary>
    private static async Task<List<string?>> ReasonsAsync(ApiNode node) =>
    [
        .. (await node.GetAsync("/v1/subscriptions?phase=Suspended")).GetProperty("subscriptions").EnumerateArray()
            .Select(row => row.GetProperty("last_error").GetString())
    ];

    private static async Task<List<string>> ListAsync(ApiNode node, string id, string state)
    {
        List<string> ids = [];
        var after = "";
        while (true)
        {
            var page = await node.GetAsync($"/v1/subscriptions/{id}/events?state={state}&limit=60{after}");
            ids.AddRange(page.GetProperty("events").EnumerateArray().Select(e => e.GetProperty("event_id").GetString()!));
            if (!page.TryGetProperty("next", out var next) || next.ValueKind == JsonValueKind.Null)
            {
                return ids;
            }

            after = $"&after={next}";
        }
    }

    private static byte[] BodyOf(RenderedEvent accepted, string? transformation) =>
        PostBody.Encode(transformation is null ? accepted.Payload : PayloadTransformer.Transform(transformation, accepted.Payload).Body).ToArray();

    private static void AssertHeaders(Received post, string? authorization, IReadOnlyList<Secret> secrets)
    {
        Assert.Equal(authorization, post.Headers.TryGetValue("Authorization", out var sent) ? sent : null);
        if (secrets.Count == 0)
        {
            Assert.False(post.Headers.ContainsKey("webhook-signature"));
            return;
        }

        var signatures = WebhookSignature.Sign(secrets, post.WebhookId, long.Parse(post.Headers["webhook-timestamp"]), post.Body);
        Assert.Equal(signatures, post.Headers["webhook-signature"]);
    }

    private static string Rejection(JsonElement rejection) =>
        Fields(rejection, "event_id", "reason", "field", "retryable", "at")
            + (rejection.TryGetProperty("accepted_later", out var accepted) && accepted.GetBoolean() ? " accepted later" : "");

    private static string Fields(JsonElement item, params string[] names) => string.Join(' ', names.Select(name => item.GetProperty(name)));

    private static string Line(string id, string what, IEnumerable<string> events) => $"{id} {what}: {string.Join(' ', events)}";

    private static List<string> Undelivered(JsonElement subscriptions, string id) =>
        Texts(subscriptions.GetProperty(id).GetProperty("events").GetProperty("undelivered"));

    private static List<string> Texts(JsonElement array) => [.. array.EnumerateArray().Select(e => e.GetString()!)];
}
