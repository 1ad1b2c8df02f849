using System.Net;
using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions;
using Webhook.Domain.Commands;
using Webhook.Persistence;

namespace Webhook.Tests.Mail;

public sealed class OverlappingContactTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private readonly ApiNode _node = shared.Node;
    private readonly string _id = $"contact_{Guid.NewGuid():N}";

    private string Route => $"/v1/subscriptions/{_id}";

    [Fact]
    public async Task A_verification_without_force_does_not_undo_an_opt_out_that_arrives_meanwhile()
    {
        await SetBeforeNextWriteAsync(await CreateAsync(), "declined");

        var (status, _) = await _node.CallAsync(HttpMethod.Post, $"{Route}/contact/verify", """{"email":"ann@example.com"}""");

        Assert.Equal((HttpStatusCode.Conflict, "declined"), (status, await StatusAsync()));
    }

    [Fact]
    public async Task An_opt_out_does_not_undo_a_verification_that_arrives_meanwhile()
    {
        var view = await CreateAsync();
        await SetBeforeNextWriteAsync(view, "confirmed");

        Assert.Equal((HttpStatusCode.Conflict, "verified"), (await DeclineAsync(view), await StatusAsync()));
    }

    [Fact]
    public async Task An_opt_out_can_be_repeated()
    {
        var view = await CreateAsync();

        Assert.Equal((HttpStatusCode.OK, "declined"), (await DeclineAsync(view), await StatusAsync()));
        Assert.Equal((HttpStatusCode.OK, "declined"), (await DeclineAsync(view), await StatusAsync()));
    }

    private async Task<SubscriptionView> CreateAsync()
    {
        await _node.OkAsync(
            HttpMethod.Put, Route, """{"callback_url":"https://example.com/hook","contact_email":"ann@example.com"}""");
        return (await Get<SubscriptionClient>().AskAsync(new GetSubscription(_id), default)).Value!;
    }

    /// <summary>The trigger stands in for a request that commits after the last read of the request under test.</summary>
    private async Task SetBeforeNextWriteAsync(SubscriptionView view, string column)
    {
        await Get<ContactTable>().SaveNotifiedAsync(view, default, default);
        await Get<Database>().WriteAsync(connection => connection.ExecuteAsync(
            $"""
            CREATE TRIGGER {_id} BEFORE INSERT ON webhook_contacts WHEN NEW.id = '{_id}'
            BEGIN UPDATE webhook_contacts SET {column} = '{CustomerLinks.HashContact(view)}' WHERE id = NEW.id; END
            """));
    }

    private async Task<HttpStatusCode> DeclineAsync(SubscriptionView view)
    {
        var link = (await Get<LinkIssuer>().IssueToContactAsync(view, TimeSpan.FromHours(1))).Value!.Link;
        using var request = new HttpRequestMessage(HttpMethod.Post, "/link/decline")
        {
            Headers = { { "Origin", _node.Http.BaseAddress!.GetLeftPart(UriPartial.Authority) } },
            Content = new FormUrlEncodedContent([new("token", link.Split('#')[1])]),
        };
        using var response = await _node.Http.SendAsync(request);
        return response.StatusCode;
    }

    private async Task<string?> StatusAsync() => (await _node.GetAsync($"{Route}/contact")).GetProperty("status").GetString();

    private T Get<T>()
        where T : notnull => _node.Services.GetRequiredService<T>();
}
