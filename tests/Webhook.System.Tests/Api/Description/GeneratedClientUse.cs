using System;
using System.Collections.Generic;
using System.Linq;
using System.Net.Http;
using System.Threading;
using System.Threading.Tasks;
using WebhookApi;
using Xunit;

/// <summary>Calls every operation using only the generated client.</summary>
public static class GeneratedClientUse
{
    private const string Id = "generated-1";

    public static async Task RunAsync(HttpClient http, string callbackUrl, CancellationToken timeout)
    {
        var client = new WebhookClient(http);
        await client.PutSubscriptionAsync(Id, null, null, new PutBody
        {
            Callback_url = $"{callbackUrl}?old",
            Authorization = "Bearer of-the-customer",
            Max_in_flight = 2,
            Headers = new Dictionary<string, string> { ["X-Api-Key"] = "hush" }
        });
        var changed = await client.PutSubscriptionAsync(Id, null, null, new PutBody { Callback_url = callbackUrl });
        Assert.Equal(
            (callbackUrl, true, 2, "X-Api-Key"),
            (changed.Callback_url, changed.Authorization_set, changed.Max_in_flight, Assert.Single(changed.Headers_set)));
        Assert.Equal(callbackUrl, (await client.ConfirmSubscriptionAsync(Id)).Callback_url);
        await client.ValidateSettingsAsync(Id, new PutBody { Callback_url = callbackUrl });
        var exported = Assert.Single((await client.ExportSubscriptionsAsync(null, null)).Subscriptions, s => s.Id == Id);
        Assert.Equal(callbackUrl, exported.Callback_url);
        Assert.False((await client.CheckExportAsync(Id, exported.Fingerprint, new PutBody())).Changed);
        var secrets = Assert.Single((await client.ExportSubscriptionsWithSecretsAsync(null)).Subscriptions, s => s.Id == Id).Encrypted_secrets;
        Assert.Contains("authorization", secrets.Keys);
        Assert.Empty((await client.DryRunSettingsAsync(Id, new PutBody { Encrypted_secrets = secrets })).Undecryptable_secrets);
        Assert.Contains("Sampleson", $"{(await client.PreviewTransformationAsync(Id, new PreviewBody { Transformation = "{name: user.name}" })).Result}");

        Assert.Equal("accepted", (await client.HandOverEventAsync(Id, "event-1", Lesson("A Sample Lesson"))).Receipt);
        await UntilAsync(async () => (await client.GetSubscriptionAsync(Id)).Delivered == 1, timeout);
        Assert.Equal("lesson.completed", Assert.Single((await client.ListEventTypesAsync()).Event_types).Type);
        Assert.Equal(Outcome.Delivered, (await client.TestSubscriptionAsync(Id, null)).Outcome);
        Assert.Equal(
            ["missing_authorization", "wrong_authorization"],
            (await client.CheckEndpointAsync(Id)).Checks.Where(check => !check.Passed).Select(check => check.Name));
        Assert.Equal(200, Assert.Single((await client.ListAttemptsAsync(Id, null, null, null)).Attempts).Status);
        Assert.Empty((await client.ListAttemptsAsync(Id, failed: true, after: null, limit: 10)).Attempts);
        Assert.Equal(
            "event-1",
            Assert.Single(
                (await client.ListEventsAsync(
                    Id, State.Delivered, null, null, "sample", "2015-04-28T14:36:22Z", null, "accepted")).Events).Event_id);
        Assert.NotNull((await client.GetEventAsync(Id, "event-1")).Delivered_at);
        Assert.Empty((await client.CompareEventsAsync(Id)).Differences);
        Assert.Equal("event-1", Assert.Single((await client.GetStatementAsync(Id, null, null)).Events).Event_id);
        Assert.Equal("delivered", Assert.Single((await client.FindLearnerAsync(new LearnerSearchBody { Id = "1" })).Events).State);
        Assert.Equal("delivered", Assert.Single((await client.EraseLearnerAsync(new ErasureBody { Id = "1", Dry_run = true })).Events).State);

        await client.PutSubscriptionAsync(Id, null, null, new PutBody { Customer = "acme" });
        Assert.Equal(Phase.Paused, (await client.BeginCustomerPauseAsync(Id)).Phase);
        Assert.Equal(Phase.Idle, (await client.EndCustomerPauseAsync(Id)).Phase);
        Assert.Equal(Phase.Paused, (await client.PauseSubscriptionAsync(Id)).Phase);
        Assert.Equal(1, (await client.ReplayEventsAsync(Id, new ReplayBody { Events = ["event-1"] })).Queued);
        Assert.Empty((await client.ListReplaysAsync(Id)).Replays);
        await FailsAsync(404, "replay", () => client.ContinueReplayAsync(Id, "5f3a9c1e"));
        await FailsAsync(404, "replay", () => client.DismissReplayAsync(Id, "5f3a9c1e"));
        Assert.Equal("undelivered", (await client.DropEventAsync(Id, "event-1")).State);
        Assert.Equal("#1", Assert.Single((await client.DropEventsAsync(Id, new() { Events = ["#1"] })).Not_found));
        var receipts = (await client.SendEventsAsync(new SendEventsBody
        {
            Events = [.. new[] { Id, "nobody" }.Select(id => new EventToSend { Subscription = id, Event_id = "event-1", Payload = Lesson("A Sample Lesson") })],
        })).Receipts;
        Assert.Equal([("duplicate", null), ("rejected", (RejectReason?)RejectReason.NoSubscription)], receipts.Select(r => (r.Receipt, r.Reason)));
        Assert.Empty((await client.ListRejectionsAsync(Id, 10, null)).Rejections);
        Assert.Equal(0, (await client.ResolveRejectionsAsync(Id, new ResolveBody { All = true })).Resolved);
        Assert.Equal(0, (await client.ResolveAllRejectionsAsync(new ResolveAllBody { All = true, Until = "2015-04-28T14:36:22Z" })).Resolved);
        // The list is eventually consistent.
        await UntilAsync(
            async () => (await client.ListSubscriptionsAsync(
                    Phase.Paused, null, 10, rejected: false, problem: null, host: null, customer: "acme", type: null))
                .Subscriptions.Any(s => s.Id == Id),
            timeout);
        Assert.Equal(Phase.Idle, (await client.ResumeSubscriptionAsync(Id)).Phase);
        await UntilAsync(async () => (await client.ListChangesAsync(Id, null, null, null, 10)).Changes.Any(c => c.Change == "pause" && c.By == "ops"), timeout);
        Assert.Contains("/link#", (await client.CreateLinkAsync(Id, new LinkBody { Valid_for = "1h" })).Link);
        await client.RevokeLinksAsync(Id);
        Assert.Equal("none", (await client.GetContactAsync(Id)).Status);
        await client.PutSubscriptionAsync(Id, null, null, new PutBody { Contact_email = "ann@example.com" });
        Assert.Equal("verified", (await client.VerifyContactAsync(Id, new VerifyContactBody { Email = "ann@example.com" })).Status);
        Assert.True(Assert.Single((await client.GetClusterAsync(null)).Members).Leader);
        Assert.Empty((await client.ListDatabaseLossesAsync()).Losses);
        var epoch = (await client.GetCheckpointAsync(Id)).Epoch;
        Assert.Equal(epoch, (await client.PutCheckpointAsync(Id, new Checkpoint { Time = DateTimeOffset.UtcNow, Epoch = epoch })).Checkpoint.Epoch);
        Assert.Equal("current", Assert.Single((await client.ListOutboxesAsync()).Outboxes).Status);
        Assert.True((await client.RetireOutboxAsync(Id)).Retired);

        await client.PauseSubscriptionAsync(Id);
        var withoutScope = new OAuthBody { Token_url = callbackUrl, Client_id = "results", Client_secret = "their-secret" };
        Assert.Null((await client.PutSubscriptionAsync(Id, null, null, new PutBody { Oauth = withoutScope })).Oauth.Scope);

        Assert.StartsWith("whsec_", (await client.CreateSecretAsync(Id)).Secret);
        await client.CreateSecretAsync(Id);
        Assert.StartsWith("whsec_", (await client.ReplaceSecretAsync(Id)).Secret);
        await FailsAsync(409, "Idempotency-Key", () => client.HandOverEventAsync(Id, "event-1", Lesson("Another Lesson")));
        await FailsAsync(404, "id", () => client.HandOverEventAsync("nobody", "event-1", Lesson("A Sample Lesson")));
        var typed = new TypedEvent { Type = "course.published", Timestamp = DateTimeOffset.UtcNow };
        await FailsAsync(404, "type", () => client.SendTypedEventAsync(Id, "unselected", typed));
        await FailsAsync(422, "callback_url", () => client.PutSubscriptionAsync(Id, null, null, new PutBody { Callback_url = "nowhere" }));
        await FailsAsync(409, null, () => client.TestMailAsync(new TestMailBody { To = "engineer@example.com" }));
        await FailsAsync(404, "address", () => client.LeaveClusterAsync(new AddressBody { Address = "nobody:1" }));
        await FailsAsync(404, "address", () => client.DownMemberAsync(new AddressBody { Address = "nobody:1" }));
        using var stranger = new HttpClient();
        await FailsAsync(401, "Authorization", () => new WebhookClient(stranger).GetClusterAsync(null));
        Assert.Equal(Phase.Cancelled, (await client.CancelSubscriptionAsync(Id)).Phase);
        Assert.False((await client.RemoveSubscriptionAsync(Id)).Authorization_set);
    }

    /// <summary>Only what is required.</summary>
    private static LessonCompleted Lesson(string title) => new()
    {
        User = new User { Id = "1", Name = "Sample Sampleson" },
        Lesson = new Lesson { Id = "1000", Title = title },
        Completed_at = new DateTimeOffset(2015, 4, 28, 14, 36, 24, TimeSpan.Zero),
    };

    private static async Task UntilAsync(Func<Task<bool>> condition, CancellationToken timeout)
    {
        while (!await condition())
        {
            await Task.Delay(25, timeout);
        }
    }

    private static async Task FailsAsync(int status, string field, Func<Task> call)
    {
        var problem = await Assert.ThrowsAsync<ApiException<ProblemDetails>>(call);
        Assert.Equal((status, field), (problem.StatusCode, problem.Result.Field));
        Assert.NotEmpty(problem.Result.Detail);
    }
}
