using System.Net;
using System.Security.Cryptography;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Security;

/// <summary>A link's <c>return_url</c> and <c>actor</c>.</summary>
public sealed class PortalOptionsTests : IClassFixture<KeyedNode>
{
    private const string Url = "https://example.com/hook";
    private const string ReturnUrl = "https://app.example.com/settings?tab=webhooks&team=7";

    private readonly string _id = $"options-{Guid.NewGuid():N}";
    private readonly ApiNode _node;

    public PortalOptionsTests(KeyedNode keyed)
    {
        _node = keyed.Node;
        _node.Http.DefaultRequestHeaders.Authorization = new("Bearer", KeyedNode.OperatorKey);
    }

    public static TheoryData<string, object> InvalidValues => new()
    {
        { "return_url", "javascript:alert(1)" },
        { "return_url", "data:text/html,hello" },
        { "return_url", "/settings" },
        { "return_url", "//app.example.com" },
        { "return_url", "https://app.example.com@other.example.com/" },
        { "return_url", "https://app.example.com/".PadRight(1001, 'a') },
        { "return_url", 7 },
        { "actor", "ann\nbob" },
        { "actor", new string('a', 101) },
        { "actor", true },
    };

    [Theory]
    [MemberData(nameof(InvalidValues))]
    public async Task An_invalid_value_names_its_field(string field, object value)
    {
        var body = JsonSerializer.Serialize(new Dictionary<string, object> { ["invite"] = true, [field] = value });
        var (status, problem) = await _node.CallAsync(HttpMethod.Post, $"/v1/subscriptions/{_id}/link", body);
        Assert.Equal((HttpStatusCode.UnprocessableEntity, field), (status, problem.GetProperty("field").GetString()));
    }

    [Fact]
    public async Task The_CLI_puts_both_values_into_the_link_and_blank_values_count_as_omitted()
    {
        await _node.CreateAsync(_id, Url);
        var (_, output, _) = await CommandRunner.RunWithKeyAsync(
            KeyedNode.OperatorKey, "subscription", "link", _id, "--return-url", $" {ReturnUrl}", "--actor", "Zoë <b> ",
            "--output", "json", "--url", _node.Http.BaseAddress!.ToString());

        Assert.Equal(new PortalOptions(ReturnUrl, "Zoë <b>"), Decrypt(TokenOf(JsonElement.Parse(output))).Options);
        Assert.Null(Decrypt(await IssueAsync(_id, new { return_url = "", actor = " " })).Options);
    }

    [Fact]
    public async Task The_audit_log_names_the_actor_next_to_the_link_and_not_among_the_changed_settings()
    {
        const string Actor = "Doe, secret, ann@example.com";
        var token = await IssueAsync(_id, new { invite = true, actor = Actor, return_url = ReturnUrl });
        using var browser = new ScriptlessBrowser(_node);
        using var accepted = await browser.SubmitAsync(
            "/link/invite", "/link/invite/accept", ("token", token), ("callback_url", Url));
        var link = Decrypt(TokenOf(JsonElement.Parse(await accepted.Content.ReadAsStringAsync()).GetProperty("portal")));
        Assert.Equal(new PortalOptions(ReturnUrl, Actor), link.Options);

        var session = CustomerSession.Create(link, DateTimeOffset.MaxValue, DateTimeOffset.UtcNow);
        var customer = new Caller(Via.Dashboard, () => Task.FromResult(new System.Security.Claims.ClaimsPrincipal(session)));
        await _node.Services.GetRequiredService<SubscriptionOperations>()
            .PutAsync(customer, await ReadAsync(), SettingsChange.None with { ContactEmail = "" });

        var changes = (await _node.GetAsync($"/v1/audit?subscription={_id}")).GetProperty("changes").EnumerateArray();
        Assert.Equal(
            [
                $"customer's link ({Actor})|contact_email, link issued by ops",
                $"customer's link ({Actor})|host: example.com, invitation issued by ops",
                $"ops|invitation for {Actor}",
            ],
            changes.Select(change => $"{change.GetProperty("by")}|{change.GetProperty("detail")}"));
    }

    [Fact]
    public async Task An_ended_session_leads_back_to_the_URL_of_its_own_link()
    {
        using var browser = new ScriptlessBrowser(_node);
        foreach (var (id, url) in new[] { (_id, $"{ReturnUrl}\"><b>"), ($"{_id}-2", "https://other.example.com/") })
        {
            await _node.CreateAsync(id, Url);
            (await browser.SubmitAsync("/link", "/link", ("token", await IssueAsync(id, new { return_url = url })))).Dispose();
        }

        await _node.OkAsync(HttpMethod.Delete, $"/v1/subscriptions/{_id}/links");
        using var redirect = await browser.GetAsync($"/subscriptions/{_id}?tab=attempts");
        var page = await browser.Http.GetStringAsync(redirect.Headers.Location);

        Assert.Contains($"href=\"{WebUtility.HtmlEncode(ReturnUrl)}%22%3E%3Cb%3E\"", page, StringComparison.Ordinal);
        Assert.DoesNotContain("other.example.com", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_longest_values_keep_both_cookies_within_the_limit_of_nginx()
    {
        using var browser = new ScriptlessBrowser(_node);
        for (var i = 0; i < 4; i++)
        {
            var id = $"{i}{RandomNumberGenerator.GetHexString(127)}";
            var query = RandomNumberGenerator.GetString("abcdefghijklmnopqrstuvwxyz0123456789&+", 975);
            var url = $"https://app.example.com/?{query}";
            var token = await IssueAsync(id, new { invite = true, return_url = url, actor = new string('語', 100) });
            foreach (var step in new[] { "open", "accept" })
            {
                using var response = await browser.SubmitAsync(
                    "/link/invite", $"/link/invite/{step}", ("token", token), ("callback_url", Url));
                Assert.InRange(response.Headers.GetValues("Set-Cookie").Sum(cookie => cookie.Length), 1, 3_400);
            }

            using var portal = await browser.GetAsync($"/subscriptions/{id}");
            Assert.Equal(HttpStatusCode.OK, portal.StatusCode);
        }
    }

    [Fact]
    public async Task Options_are_rejected_while_an_older_node_would_ignore_them()
    {
        await _node.CreateAsync(_id, Url);
        var mixed = _node.Services.GetRequiredService<DeliveryPolicy>() with { HasOlderMember = () => true };
        var issuer = ActivatorUtilities.CreateInstance<LinkIssuer>(_node.Services, mixed, "");
        var (view, day, options) = (await ReadAsync(), TimeSpan.FromDays(1), new PortalOptions(Actor: "ann"));

        var link = await issuer.IssueAsync(view, day, "ops", "", options);
        var blank = new Invitation($"{_id}-2", "ops", 0);
        var invitation = await issuer.InviteAsync(blank with { Options = options }, day, "", byApplication: false, default);
        var named = await issuer.InviteAsync(blank with { Customer = "acme" }, day, "", byApplication: false, default);

        Assert.All([link, invitation, named], reply => Assert.Equal(CommandError.Conflict, reply.Rejection?.Reason));
        Assert.False((await issuer.IssueAsync(view, day, "ops", "")).IsRejected);
    }

    private static string TokenOf(JsonElement issued) => issued.GetProperty("link").GetString()!.Split('#')[1];

    private CustomerLink Decrypt(string token) => _node.Services.GetRequiredService<CustomerLinks>().Decrypt(token)!.Value.Link;

    private async Task<string> IssueAsync(string id, object body) =>
        TokenOf(await _node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{id}/link", JsonSerializer.Serialize(body)));

    private async Task<SubscriptionView> ReadAsync() =>
        (await _node.Services.GetRequiredService<SubscriptionClient>().AskAsync(new GetSubscription(_id), default)).Value!;
}
