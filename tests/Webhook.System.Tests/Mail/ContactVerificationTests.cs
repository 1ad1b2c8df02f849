using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using LinqToDB.Data;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Mail;
using Webhook.Cluster.Security;
using Webhook.Domain.Commands;
using Webhook.Domain.Notifications;
using Webhook.Persistence;

namespace Webhook.Tests.Mail;

public sealed class ContactVerificationTests
{
    [Fact]
    public async Task Verification_emails_are_rate_limited_and_a_mail_server_outage_does_not_count()
    {
        await using var server = await EximServer.StartAsync();
        await using var node = await ApiNode.StartAsync(server.NodeSettings);
        var clock = new LaterClock();
        var verification = ActivatorUtilities.CreateInstance<ContactVerification>(node.Services, clock);
        var view = await SetContactAsync(node, "ann@example.com");

        await server.StopAsync();
        var unavailable = Assert.IsType<CommandRejected>((await verification.SendEmailAsync(view)).Rejection);
        Assert.Equal(CommandError.Unavailable, unavailable.Reason);
        Assert.DoesNotContain("127.0.0.1", unavailable.Detail, StringComparison.Ordinal);
        await server.RunAsync();

        var results = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Task.Run(() => verification.SendEmailAsync(view))));
        Assert.Single(results, result => !result.IsRejected);
        var mail = Assert.Single(await server.MailsAsync());
        Assert.DoesNotContain("secret-path", mail.TextBody + mail.HtmlBody, StringComparison.Ordinal);
        var token = Regex.Match(mail.TextBody!, @"/link#(\S+)").Groups[1].Value;
        var (_, until) = Assert.NotNull(node.Services.GetRequiredService<CustomerLinks>().Decrypt(token));
        Assert.Equal(DateTimeOffset.UtcNow.AddDays(30), until, TimeSpan.FromHours(1));
        clock.Later = TimeSpan.FromMinutes(5);
        Assert.IsType<VerificationEmailSent>((await verification.SendEmailAsync(view)).Value);

        var rejected = await verification.SendEmailAsync(await SetContactAsync(node, "unknown@example.com"));
        Assert.Contains("typos", Assert.IsType<CommandRejected>(rejected.Rejection).Detail, StringComparison.Ordinal);
        for (var i = 0; i < 5; i++)
        {
            await verification.SendEmailAsync(await SetContactAsync(node, $"ann-{i}@example.com"));
        }

        // The rejected address counted too.
        Assert.Equal(4, (await server.MailsAsync()).Count);
    }

    [Fact]
    public async Task A_stored_address_that_cannot_be_sent_to_is_named_as_the_problem()
    {
        await using var server = await EximServer.StartAsync();
        await using var node = await ApiNode.StartAsync(server.NodeSettings);
        var view = await SetContactAsync(node, "ann@example.com") with { ContactEmail = "sean.o\u2019brien@example.com" };

        var result = await node.Services.GetRequiredService<ContactVerification>().SendEmailAsync(view);

        Assert.Equal(CommandError.Conflict, result.Rejection?.Reason);
        Assert.Contains("unsupported characters", result.Rejection!.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_error_of_the_mail_library_fails_only_its_email()
    {
        await using var server = await EximServer.StartAsync();
        await using var node = await ApiNode.StartAsync(server.NodeSettings);
        await using var client = node.Services.GetRequiredService<Func<MailServer>>()();
        using var unaddressed = new MimeKit.MimeMessage();

        var failure = await Assert.ThrowsAsync<MailServerException>(() => client.SendAsync(unaddressed, default));

        Assert.True(failure.WasConnected);
    }

    [Fact]
    public async Task Only_a_rejection_that_may_be_about_the_address_suggests_a_typo()
    {
        await using var server = await EximServer.StartAsync();
        await using var node = await ApiNode.StartAsync(server.NodeSettings);

        Assert.Matches("typos.*is correct", await ErrorAsync("relayed"));
        Assert.DoesNotMatch("is correct", await ErrorAsync("unknown"));
        Assert.DoesNotMatch("typos", await ErrorAsync("greylisted"));
        Assert.DoesNotMatch("typos", await ErrorAsync("bad-sender"));
        Assert.DoesNotMatch("typos", await ErrorAsync("quota"));

        async Task<string> ErrorAsync(string name)
        {
            var view = await SetContactAsync(node, $"{name}@example.com");
            var result = await node.Services.GetRequiredService<ContactVerification>().SendEmailAsync(view);
            return Assert.IsType<CommandRejected>(result.Rejection).Detail;
        }
    }

    [Fact]
    public async Task An_operator_verifies_only_the_current_address_and_overrides_an_opt_out_only_by_force()
    {
        await using var server = await EximServer.StartAsync();
        await using var node = await ApiNode.StartAsync(server.NodeSettings);
        Assert.Equal(HttpStatusCode.NotFound, await VerifyAsync("""{"email":"ann@example.com"}"""));
        await SetContactAsync(node, null);
        Assert.Equal((HttpStatusCode.Conflict, "none"), (await VerifyAsync("""{"email":"ann@example.com"}"""), await StatusAsync()));

        await SetContactAsync(node, "ann@example.com");
        Assert.Equal(HttpStatusCode.UnprocessableEntity, await VerifyAsync("{}"));
        Assert.Equal(HttpStatusCode.UnprocessableEntity, await VerifyAsync("""{"email":"ann@example.com","force":"yes"}"""));
        Assert.Equal((HttpStatusCode.Conflict, "unverified"), (await VerifyAsync("""{"email":"bob@example.com"}"""), await StatusAsync()));
        Assert.Equal((HttpStatusCode.OK, "verified"), (await VerifyAsync("""{"email":"Ann@Example.com"}"""), await StatusAsync()));

        var view = await SetContactAsync(node, "bob@example.com");
        Assert.Equal("unverified", await StatusAsync());
        await node.Services.GetRequiredService<ContactTable>()
            .SaveStatusAsync(view.Id, CustomerLinks.HashContact(view)!, isVerified: false, force: false, default);
        Assert.IsType<CommandRejected>((await node.Services.GetRequiredService<ContactVerification>().SendEmailAsync(view)).Rejection);
        Assert.Equal((HttpStatusCode.Conflict, "declined"), (await VerifyAsync("""{"email":"bob@example.com"}"""), await StatusAsync()));
        Assert.Equal((HttpStatusCode.OK, "verified"), (await VerifyAsync("""{"email":"bob@example.com","force":true}"""), await StatusAsync()));

        await node.OkAsync(HttpMethod.Delete, "/v1/subscriptions/customer-1");
        Assert.Equal(HttpStatusCode.Conflict, await VerifyAsync("""{"email":"bob@example.com"}"""));
        Assert.Empty(await server.MailsAsync());

        async Task<HttpStatusCode> VerifyAsync(string body) =>
            (await node.CallAsync(HttpMethod.Post, "/v1/subscriptions/customer-1/contact/verify", body)).Status;

        async Task<string?> StatusAsync() => (await node.GetAsync("/v1/subscriptions/customer-1/contact")).GetProperty("status").GetString();
    }

    // old data: 0.5 created the table without the rate-limit columns.
    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task A_table_of_version_0_5_keeps_its_confirmations_and_stores_the_rate_limit(string provider)
    {
        using var folder = new TempFolder();
        var database = await AnyDatabase.OpenEmptyAsync(provider, folder);
        var view = new SubscriptionView(
            "customer-1", 1, "https://example.com/", false, false, 1, Webhook.Domain.Phase.Idle, 0, 0, 0, null, null,
            "127.0.0.1:4053")
        {
            ContactEmail = "ann@example.com"
        };
        await using (var connection = database.Connect())
        {
            await connection.ExecuteAsync(
                $"CREATE TABLE webhook_contacts (id {DatabaseEngine.Get(provider).IdType} NOT NULL PRIMARY KEY, confirmed varchar(32) DEFAULT '' NOT NULL, "
                + "declined varchar(32) DEFAULT '' NOT NULL, told varchar(32) DEFAULT '' NOT NULL, parked_told_at bigint DEFAULT 0 NOT NULL)");
            await connection.ExecuteAsync($"INSERT INTO webhook_contacts (id, confirmed) VALUES ('customer-1', '{CustomerLinks.HashContact(view)}')");
        }

        var contacts = new ContactTable(database, TimeProvider.System, Changes.NeverRepeated());
        var next = VerificationLimit.Unused.Add("contact", DateTimeOffset.UtcNow);
        foreach (var id in new[] { "customer-1", "without-a-row" })
        {
            Assert.Equal(VerificationLimit.Unused, await contacts.ReadLimitAsync(id, default));
            var swapped = await Task.WhenAll(Enumerable.Range(0, 4).Select(
                _ => Task.Run(() => contacts.TryUpdateLimitAsync(id, VerificationLimit.Unused, next, default))));
            Assert.Single(swapped, won => won);
            Assert.Equal(next, await contacts.ReadLimitAsync(id, default));
        }

        Assert.Equal(ContactStatus.Confirmed, await contacts.GetStatusAsync(view, default));
    }

    [Theory]
    [InlineData(DatabaseProvider.Sqlite)]
    [InlineData(DatabaseProvider.PostgreSql)]
    [InlineData(DatabaseProvider.MySql)]
    public async Task A_status_can_be_saved_again_but_only_force_reverses_it(string provider)
    {
        using var folder = new TempFolder();
        var contacts = new ContactTable(
            await AnyDatabase.OpenEmptyAsync(provider, folder), TimeProvider.System, Changes.NeverRepeated());

        foreach (var isVerified in new[] { true, false })
        {
            var contact = $"contact-{isVerified}";
            Assert.True(await contacts.SaveStatusAsync("customer-1", contact, isVerified, force: false, default));
            Assert.True(await contacts.SaveStatusAsync("customer-1", contact, isVerified, force: false, default));
            Assert.False(await contacts.SaveStatusAsync("customer-1", contact, !isVerified, force: false, default));
            Assert.True(await contacts.SaveStatusAsync("customer-1", contact, !isVerified, force: true, default));
        }
    }

    private static async Task<SubscriptionView> SetContactAsync(ApiNode node, string? email)
    {
        await node.OkAsync(
            HttpMethod.Put,
            "/v1/subscriptions/customer-1",
            JsonSerializer.Serialize(new { callback_url = "https://127.0.0.1/secret-path", contact_email = email }));
        return Assert.IsType<SubscriptionView>(
            (await node.Services.GetRequiredService<SubscriptionClient>().AskAsync(new GetSubscription("customer-1"), default))
                .Value);
    }
}
