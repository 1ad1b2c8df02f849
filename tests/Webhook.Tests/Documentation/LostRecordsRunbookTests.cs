using System.Net;
using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Security;
using Webhook.Persistence;

namespace Webhook.Tests.Documentation;

/// <summary>Follows "Repeat lost revocations" in <c>docs/portal.md</c>.</summary>
public sealed class LostRecordsRunbookTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private readonly ApiNode _node = shared.Node;
    private readonly string _id = $"runbook-{Guid.NewGuid():N}";

    [Fact]
    public async Task One_unlink_after_two_lost_revocations_ends_every_link_and_a_new_link_works()
    {
        await _node.CreateAsync(_id, "https://example.com/hook");
        var links = await LoseTwoRevocationsAsync();
        Assert.Equal([links[0]], await FindWorkingAsync(links));

        await UnlinkAsync();

        var fresh = await CreateLinkAsync();
        Assert.Equal([fresh], await FindWorkingAsync([.. links, fresh]));
    }

    [Fact]
    public async Task An_invitation_lets_unlink_revoke_the_links_of_a_lost_subscription_before_it_is_created_again()
    {
        var customerLinks = _node.Services.GetRequiredService<CustomerLinks>();
        var expiry = DateTimeOffset.UtcNow.AddHours(1);
        var revoked = customerLinks.Encrypt(new CustomerLink(_id, Generation: 1, "ops", Revocations: 0), expiry);

        await _node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{_id}/link", """{"invite":true}""");
        await UnlinkAsync();
        await _node.CreateAsync(_id, "https://example.com/hook");

        var fresh = await CreateLinkAsync();
        Assert.Equal([fresh], await FindWorkingAsync([revoked, fresh]));
    }

    /// <summary>Returns the links from before, between and after the revocations.</summary>
    private async Task<string[]> LoseTwoRevocationsAsync()
    {
        var anHourAgo = new LinkRevocations(
            _node.Services.GetRequiredService<Database>(), new LaterClock(TimeSpan.FromHours(-1)), Changes.NeverRepeated());
        var before = await CreateLinkAsync();
        await anHourAgo.RevokeAsync(_id, default);
        var between = await CreateLinkAsync();
        await anHourAgo.RevokeAsync(_id, default);
        var after = await CreateLinkAsync();
        await _node.Services.GetRequiredService<Database>().WriteAsync(
            connection => connection.ExecuteAsync($"DELETE FROM webhook_links WHERE subscription = '{_id}'"));
        return [before, between, after];
    }

    private async Task<string> CreateLinkAsync()
    {
        var issued = await _node.OkAsync(HttpMethod.Post, $"/v1/subscriptions/{_id}/link");
        return issued.GetProperty("link").GetString()!.Split('#')[1];
    }

    private async Task UnlinkAsync() => await _node.OkAsync(HttpMethod.Delete, $"/v1/subscriptions/{_id}/links");

    private async Task<List<string>> FindWorkingAsync(string[] tokens)
    {
        using var handler = new HttpClientHandler { AllowAutoRedirect = false, UseCookies = false };
        using var browser = new HttpClient(handler) { BaseAddress = _node.Http.BaseAddress };
        browser.DefaultRequestHeaders.Add("Origin", browser.BaseAddress!.GetLeftPart(UriPartial.Authority));
        var working = new List<string>();
        foreach (var token in tokens)
        {
            using var form = new FormUrlEncodedContent([new("token", token)]);
            using var response = await browser.PostAsync(new Uri("/link", UriKind.Relative), form);
            if (response.StatusCode == HttpStatusCode.Redirect)
            {
                working.Add(token);
            }
        }

        return working;
    }
}
