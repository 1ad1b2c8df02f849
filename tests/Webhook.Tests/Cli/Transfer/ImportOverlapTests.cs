using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Webhook.Cli;
using Webhook.Cli.Transfer;

namespace Webhook.Tests.Cli.Transfer;

/// <summary>Changes subscriptions after an import has planned its steps, and before it applies them.</summary>
public sealed class ImportOverlapTests(SharedNode shared) : IClassFixture<SharedNode>, IDisposable
{
    private const string Url = "https://example.com/hook";
    private const string OtherUrl = "https://example.org/hook";

    private readonly string _id = $"overlap-{Guid.NewGuid():N}";
    private readonly ApiConnection _api = new(shared.Node.Http.BaseAddress!, key: null);
    private readonly RequestThrottle _throttle = new(TextWriter.Null, new SkippingClock());

    private string Route => $"/v1/subscriptions/{_id}";

    public void Dispose()
    {
        _api.Dispose();
        _throttle.Dispose();
    }

    [Fact]
    public async Task A_customer_who_is_cancelled_meanwhile_stays_cancelled_and_the_other_rows_are_imported()
    {
        await PutAsync(new { callback_url = Url });
        var plans = await PlanAsync($"id,callback_url\n{_id},{OtherUrl}\n{_id}-other,{Url}");
        await CancelAsync();

        await AssertNotAppliedAsync(plans, "cancelled");
        Assert.Null(plans[1].Error);
        Assert.Equal(Url, (await shared.Node.GetAsync($"{Route}-other")).GetProperty("callback_url").GetString());
    }

    [Fact]
    public async Task A_subscription_that_is_created_meanwhile_is_not_overwritten()
    {
        var plans = await PlanAsync($"id,callback_url\n{_id},{Url}");
        await PutAsync(new { callback_url = OtherUrl, authorization = "Bearer for-the-other-url" });

        await AssertNotAppliedAsync(plans, "created");
    }

    [Fact]
    public async Task A_subscription_that_is_reactivated_meanwhile_is_not_overwritten()
    {
        await PutAsync(new { callback_url = Url });
        await CancelAsync();
        var plans = await PlanAsync($"id,callback_url,cancelled\n{_id},{Url},false");
        await PutAsync(new { callback_url = Url, authorization = "Bearer for-this-url" });

        await AssertNotAppliedAsync(plans, "reactivated");
    }

    [Fact]
    public async Task A_subscription_that_is_cancelled_and_reactivated_meanwhile_is_not_resumed()
    {
        await PutAsync(new { callback_url = Url, filter = "lesson.id == '7'", pause = true });
        var plans = await PlanAsync($"id,filter,paused\n{_id},lesson.id == '7',false");
        await CancelAsync();
        await PutAsync(new { callback_url = Url, pause = true });

        await AssertNotAppliedAsync(plans, "reactivated");
    }

    [Theory]
    [InlineData("authorization", "Bearer for-the-first-url")]
    [InlineData("authorization,paused", "Bearer for-the-first-url,true")]
    [InlineData("contact_email", "it@example.com")]
    [InlineData("cancelled", "true")]
    public async Task No_step_is_applied_to_a_subscription_whose_URL_is_changed_meanwhile(string columns, string cells)
    {
        await PutAsync(new { callback_url = Url });
        var plans = await PlanAsync($"id,callback_url,{columns}\n{_id},{Url},{cells}");
        await PutAsync(new { callback_url = OtherUrl });

        await AssertNotAppliedAsync(plans, "callback URL");
    }

    [Fact]
    public async Task A_client_secret_is_not_saved_for_a_token_URL_that_is_changed_meanwhile()
    {
        await PutAsync(new { callback_url = Url, oauth = new { token_url = Url, client_id = "a", client_secret = "first" } });
        var plans = await PlanAsync($"id,oauth.client_id,oauth.client_secret\n{_id},b,for-the-first-url");
        await PutAsync(new { oauth = new { token_url = OtherUrl, client_secret = "second" } });

        await AssertNotAppliedAsync(plans, "token URL");
    }

    [Fact]
    public async Task A_change_of_two_settings_is_not_undone_by_half()
    {
        await PutAsync(new { callback_url = Url, filter = "lesson.id == '7'" });
        var plans = await PlanAsync($"id,filter,max_in_flight\n{_id},lesson.id == '7',2");
        await PutAsync(new { filter = "lesson.id == '8'", max_in_flight = 7 });

        await AssertNotAppliedAsync(plans, "max_in_flight");
    }

    [Fact]
    public async Task A_pause_a_new_event_and_another_setting_do_not_fail_the_row()
    {
        await PutAsync(new { callback_url = Url });
        var plans = await PlanAsync($"id,max_in_flight\n{_id},4");
        await shared.Node.OkAsync(HttpMethod.Post, $"{Route}/pause");
        await shared.Node.SendAsync(_id, "event-1");
        await PutAsync(new { authorization = "Bearer new" });

        await CreateImporter(_api).ApplyAsync(plans);

        Assert.Null(plans[0].Error);
        var view = await shared.Node.GetAsync(Route);
        Assert.Equal(4, view.GetProperty("max_in_flight").GetInt32());
        Assert.Equal("Paused", view.GetProperty("phase").GetString());
        Assert.True(view.GetProperty("authorization_set").GetBoolean());
    }

    [Fact]
    public async Task A_row_without_steps_is_not_read_again()
    {
        await PutAsync(new { callback_url = Url });
        var plans = await PlanAsync($"id,callback_url\n{_id},{Url}");

        Assert.Empty(await ApplyThroughGatewayAsync(plans));
    }

    [Fact]
    public async Task Retries_and_later_steps_do_not_fail_because_of_the_imports_own_change()
    {
        await PutAsync(new { callback_url = Url, pause = true });
        var plans = await PlanAsync($"id,callback_url,paused\n{_id},{OtherUrl},false");

        Assert.Equal(["GET", "GET", "PUT", "PUT", "POST"], await ApplyThroughGatewayAsync(plans));
        Assert.Null(plans[0].Error);
        Assert.Equal("Idle", (await shared.Node.GetAsync(Route)).GetProperty("phase").GetString());
    }

    private async Task AssertNotAppliedAsync(IReadOnlyList<ImportPlan> plans, string change)
    {
        var before = await ReadStateAsync();

        await CreateImporter(_api).ApplyAsync(plans);

        Assert.Equal(before, await ReadStateAsync());
        Assert.Matches($"{change}.*import again", plans[0].Error);
    }

    private async Task<string[]> ReadStateAsync()
    {
        string[] fields = ["phase", "callback_url", "authorization_set", "oauth", "contact_email", "max_in_flight"];
        var view = await shared.Node.GetAsync(Route);
        return [.. view.EnumerateObject().Where(field => fields.Contains(field.Name)).Select(field => $"{field}")];
    }

    /// <summary>Returns the methods of the requests.</summary>
    private async Task<string[]> ApplyThroughGatewayAsync(IReadOnlyList<ImportPlan> plans)
    {
        await using var gateway = await Gateway.StartAsync(shared.Node);
        using var api = new ApiConnection(gateway.BaseAddress, key: null);
        await CreateImporter(api).ApplyAsync(plans);
        return [.. gateway.Methods];
    }

    private Importer CreateImporter(ApiConnection api) => new(api, _throttle, discard: null, TextWriter.Null);

    private Task<IReadOnlyList<ImportPlan>> PlanAsync(string csv) => CreateImporter(_api).PlanAsync(SubscriptionCsv.Read(csv));

    private Task<JsonElement> PutAsync(object settings) =>
        shared.Node.OkAsync(HttpMethod.Put, Route, JsonSerializer.Serialize(settings));

    private Task<JsonElement> CancelAsync() => shared.Node.OkAsync(HttpMethod.Delete, Route);

    /// <summary>Rejects the first request with 429, and loses the response to the first <c>PUT</c>.</summary>
    private sealed class Gateway : LoopbackServer
    {
        private Gateway(ApiNode node) => Routes.Map("/{**path}", async (string path, HttpRequest request) =>
        {
            var isFirstPut = HttpMethods.IsPut(request.Method) && !Methods.Contains(request.Method);
            Methods.Enqueue(request.Method);
            if (Methods.Count == 1)
            {
                return Results.StatusCode(StatusCodes.Status429TooManyRequests);
            }

            using var reader = new StreamReader(request.Body);
            var body = await reader.ReadToEndAsync();
            var response = await node.OkAsync(new HttpMethod(request.Method), $"/{path}", body.Length == 0 ? null : body);
            return isFirstPut ? Results.StatusCode(StatusCodes.Status504GatewayTimeout) : Results.Json(response);
        });

        public ConcurrentQueue<string> Methods { get; } = new();

        public Uri BaseAddress => new(Address);

        public static Task<Gateway> StartAsync(ApiNode node) => StartAsync(new Gateway(node));
    }
}
