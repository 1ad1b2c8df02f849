using System.Net;
using System.Net.Http.Headers;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Webhook.Cluster.Security;

namespace Webhook.Tests.Api;

public sealed class LinkTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private static readonly CustomerLink Link = new("customer-1", 1, "ops");
    private readonly ApiNode _node = shared.Node;
    private readonly CustomerLinks _links = new(new EphemeralDataProtectionProvider());

    [Fact]
    public async Task Link_is_valid_for_seven_days_by_default_and_contains_subscription_and_generation()
    {
        await _node.CreateAsync("link-1", "https://example.com/hook");
        var before = DateTimeOffset.UtcNow;
        Check(await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/link-1/link"), TimeSpan.FromDays(7));
        Check(await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/link-1/link", "{}"), TimeSpan.FromDays(7));
        foreach (var lifetime in new[] { TimeSpan.FromMinutes(1), TimeSpan.FromHours(36), TimeSpan.FromDays(30) })
        {
            var body = $$"""{"valid_for":"{{lifetime}}"}""";
            Check(await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/link-1/link", body), lifetime);
        }

        void Check(System.Text.Json.JsonElement answer, TimeSpan validFor)
        {
            var link = new Uri(answer.GetProperty("link").GetString()!);
            Assert.Equal((_node.Http.BaseAddress!.Authority, "/link", ""), (link.Authority, link.AbsolutePath, link.Query));
            var (opened, until) = _node.Services.GetRequiredService<CustomerLinks>().Decrypt(link.Fragment[1..])!.Value;
            Assert.Equal(new CustomerLink("link-1", 1, "loopback"), opened);
            Assert.Equal(until, answer.GetProperty("valid_until").GetDateTimeOffset());
            Assert.InRange(until - before - validFor, TimeSpan.FromSeconds(-1), TimeSpan.FromMinutes(1));
        }
    }

    [Theory]
    [InlineData("""{"valid_for":"soon"}""")]
    [InlineData("""{"valid_for":7}""")]
    [InlineData("""{"valid_for":"00:00:59"}""")]
    [InlineData("""{"valid_for":"-1.00:00:00"}""")]
    [InlineData("""{"valid_for":"30.00:00:01"}""")]
    public async Task Invalid_lifetime_names_the_field(string body)
    {
        var (status, problem) = await _node.CallAsync(HttpMethod.Post, "/v1/subscriptions/nobody/link", body);
        Assert.Equal((HttpStatusCode.UnprocessableEntity, "valid_for"), (status, problem.GetProperty("field").GetString()));
    }

    [Fact]
    public async Task Link_cannot_be_created_for_an_unknown_subscription() =>
        Assert.Equal(HttpStatusCode.NotFound, (await _node.CallAsync(HttpMethod.Post, "/v1/subscriptions/nobody/link")).Status);

    [Fact]
    public void Expired_tampered_or_foreign_token_is_rejected()
    {
        var token = _links.Encrypt(Link, DateTimeOffset.UtcNow.AddMinutes(1));
        Assert.Equal(Link, _links.Decrypt(token)!.Value.Link);
        Assert.Null(_links.Decrypt(_links.Encrypt(Link, DateTimeOffset.UtcNow.AddSeconds(-1))));
        Assert.All(Enumerable.Range(0, token.Length - 1), i => Assert.Null(_links.Decrypt($"{token[..i]}{(token[i] == 'A' ? 'B' : 'A')}{token[(i + 1)..]}")));
        Assert.Equal(Link, _links.Decrypt($"“{token[..20]}\r\n{token[20..]}”.")!.Value.Link);
        Assert.Equal(Link, _links.Decrypt($"{token}%3E")!.Value.Link);
        Assert.Null(_links.Decrypt(""));
        Assert.Null(_links.Decrypt("nonsense"));
        Assert.Null(new CustomerLinks(new EphemeralDataProtectionProvider()).Decrypt(token));
    }

    [Fact]
    public void A_link_of_version_030_is_read_as_issued_before_any_revocation()
    {
        var ring = new EphemeralDataProtectionProvider();
        var token = ring.CreateProtector("Webhook.Subscriptions.CustomerLink").ToTimeLimitedDataProtector()
            .Protect("""{"SubscriptionId":"customer-1","Generation":1,"IssuedBy":"ops"}""", DateTimeOffset.UtcNow.AddDays(1));
        Assert.Equal(Link with { Revocations = 0 }, new CustomerLinks(ring).Decrypt(token)!.Value.Link);
    }

    [Fact]
    public void A_released_contact_link_still_opens()
    {
        var ring = new EphemeralDataProtectionProvider();
        var token = ring.CreateProtector("Webhook.Subscriptions.ContactLink").ToTimeLimitedDataProtector().Protect(
            """{"SubscriptionId":"customer-1","Generation":1,"IssuedBy":"ops","Revocations":2,"Contact":"0a1b"}""",
            DateTimeOffset.UtcNow.AddDays(1));
        Assert.Equal(Link with { Revocations = 2, Contact = "0a1b" }, new CustomerLinks(ring).Decrypt(token)?.Link);
    }

    [Fact]
    public void A_released_invitation_still_opens()
    {
        var ring = new EphemeralDataProtectionProvider();
        var token = ring.CreateProtector("Webhook.Subscriptions.Invitation").ToTimeLimitedDataProtector().Protect(
            """{"SubscriptionId":"customer-1","IssuedBy":"ops","Revocations":2,"ValidFor":"3.00:00:00"}""",
            DateTimeOffset.UtcNow.AddDays(1));
        var expected = new Invitation("customer-1", "ops", Revocations: 2) { ValidFor = TimeSpan.FromDays(3) };
        Assert.Equal(expected, new CustomerLinks(ring).DecryptInvitation(token)?.Invitation);
    }

    [Theory]
    [InlineData(null, null, true)]
    [InlineData("acme", null, false)]
    [InlineData(null, "HR", false)]
    public void The_previous_release_opens_an_invitation_only_if_it_would_lose_no_setting(
        string? customer, string? name, bool opens)
    {
        var ring = new EphemeralDataProtectionProvider();
        var invitation = new Invitation("customer-1", "ops", 0) { Customer = customer, Name = name, Options = new(Actor: "ann") };
        var token = new CustomerLinks(ring).EncryptInvitation(invitation, DateTimeOffset.UtcNow.AddDays(1));
        var released = ring.CreateProtector("Webhook.Subscriptions.Invitation").ToTimeLimitedDataProtector();

        Assert.Equal(opens, Record.Exception(() => released.Unprotect(token)) is null);
        Assert.Equal(invitation, new CustomerLinks(ring).DecryptInvitation(token)?.Invitation);
    }

    [Fact]
    public async Task Revocation_affects_only_existing_links()
    {
        await _node.CreateAsync("revoked-1", "https://example.com/hook");
        Assert.Equal(0, await RevocationsAsync());
        Assert.Equal(HttpStatusCode.NoContent, (await _node.CallAsync(HttpMethod.Delete, "/v1/subscriptions/revoked-1/links")).Status);
        Assert.NotEqual(0, await RevocationsAsync());
        Assert.Equal(await _node.Services.GetRequiredService<LinkRevocations>().ReadAsync("revoked-1"), await RevocationsAsync());
        Assert.Equal(HttpStatusCode.NotFound, (await _node.CallAsync(HttpMethod.Delete, "/v1/subscriptions/nobody/links")).Status);

        async Task<int> RevocationsAsync()
        {
            var link = new Uri((await _node.OkAsync(HttpMethod.Post, "/v1/subscriptions/revoked-1/link")).GetProperty("link").GetString()!);
            return _node.Services.GetRequiredService<CustomerLinks>().Decrypt(link.Fragment[1..])!.Value.Link.Revocations;
        }
    }

    [Fact]
    public async Task Only_operators_create_links_and_the_log_has_the_key_name_but_not_the_link()
    {
        await using var node = await ApiNode.StartAsync(
            "--Webhook:ApiKeys:0:Name=lessons", "--Webhook:ApiKeys:0:Key=sender-key-of-this-test", "--Webhook:ApiKeys:0:Role=sender",
            "--Webhook:ApiKeys:1:Name=ops", "--Webhook:ApiKeys:1:Key=operator-key-of-this-test", "--Webhook:ApiKeys:1:Role=operator",
            "--Webhook:Http:PublicUrl=https://webhooks.example.com/", "--Logging:LogLevel:Default=Debug");
        var lines = new LogLines();
        node.Services.GetRequiredService<ILoggerFactory>().AddProvider(lines);
        As("operator-key-of-this-test");
        await node.CreateAsync("link-1", "https://example.com/hook");
        var link = (await node.OkAsync(HttpMethod.Post, "/v1/subscriptions/link-1/link")).GetProperty("link").GetString()!;
        Assert.StartsWith("https://webhooks.example.com/link#", link, StringComparison.Ordinal);
        Assert.Contains("Key ops called POST /v1/subscriptions/link-1/link: 200", lines);
        Assert.DoesNotContain(lines, line => line.Contains(link[^40..], StringComparison.Ordinal));
        As("sender-key-of-this-test");
        Assert.Equal(HttpStatusCode.Forbidden, (await node.CallAsync(HttpMethod.Post, "/v1/subscriptions/link-1/link")).Status);
        As(null);
        Assert.Equal(HttpStatusCode.Unauthorized, (await node.CallAsync(HttpMethod.Post, "/v1/subscriptions/link-1/link")).Status);

        void As(string? key) => node.Http.DefaultRequestHeaders.Authorization = key is null ? null : new AuthenticationHeaderValue("Bearer", key);
    }
}
