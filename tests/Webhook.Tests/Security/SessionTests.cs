using System.Security.Claims;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Webhook.Cluster.Security;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Security;

public sealed class SessionTests : IDisposable
{
    private static readonly ApiKeyRing Keys = new([new() { Name = "ops", Key = "operator-key-of-this-test", Role = ApiRole.Operator }]);

    private readonly TempFolder _folder = new();
    private readonly FakeTimeProvider _clock = new();
    private readonly LinkRevocations _revocations;
    private readonly SignOuts _signOuts;
    private readonly SessionValidator _sessions;

    public SessionTests()
    {
        _revocations = new LinkRevocations(_folder.OpenDatabase(), _clock, Changes.NeverRepeated());
        _signOuts = StartSignOuts();
        _sessions = CreateValidator(Keys, _signOuts);
    }

    public void Dispose()
    {
        _signOuts.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Session_expires_after_twelve_hours_even_if_its_page_is_open()
    {
        var session = Operator();
        _clock.Advance(TimeSpan.FromHours(12) - TimeSpan.FromSeconds(1));
        Assert.Single(await LiveAsync(session));
        _clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Empty(await LiveAsync(session));
    }

    [Fact]
    public async Task Sign_out_ends_only_the_sessions_of_that_browser()
    {
        var (one, customer, other) = (Operator(), Customer("customer-1"), Operator());
        await _signOuts.AddAsync(new ClaimsPrincipal([one, customer]));
        Assert.Equal(Session.GetId(other), Session.GetId(Assert.Single(await LiveAsync(one, customer, other))));
    }

    [Fact]
    public async Task Sign_out_holds_on_another_node_and_for_staff_also_during_a_later_outage()
    {
        var (staff, customer, other) = (Operator(), Customer("customer-1"), Operator());
        Assert.Equal(3, (await LiveAsync(staff, customer, other)).Count);
        using var elsewhere = StartSignOuts();
        await elsewhere.AddAsync(new ClaimsPrincipal([staff, customer]));

        await _signOuts.RunOnceAsync(default);

        Assert.Single(await LiveAsync(staff, customer, other));
        await RenameTableAsync("webhook_sign_outs", "unreadable");
        Assert.Equal(Session.GetId(other), Session.GetId(Assert.Single(await LiveAsync(staff, other))));
    }

    [Fact]
    public async Task Recovery_ends_all_earlier_staff_sessions()
    {
        var before = Operator();
        _clock.Advance(TimeSpan.FromSeconds(2));
        await _signOuts.AddAllStaffAsync();
        _clock.Advance(TimeSpan.FromSeconds(2));
        var after = Operator();

        await _signOuts.RunOnceAsync(default);

        Assert.Equal(Session.GetId(after), Session.GetId(Assert.Single(await LiveAsync(before, after))));
    }

    [Theory]
    [InlineData(1, 600, 56, null, 60)]
    [InlineData(1, 1, 10, null, 50)]
    [InlineData(1, 1, 56, "hash", 60)]
    [InlineData(2, 600, 10, "hash", 60)]
    public void An_emailed_link_replaces_the_session_of_a_portal_link_only_if_that_session_is_ending(
        int generation, int linkMinutes, int minutesPassed, string? expected, int minutesLeft)
    {
        var opened = DateTimeOffset.UnixEpoch;
        var now = opened.AddMinutes(minutesPassed);
        var portal = CustomerSession.Create(new CustomerLink("customer-1", 1, "ops"), opened.AddMinutes(linkMinutes), opened);
        var emailed = new CustomerLink("customer-1", generation, "mail") { Contact = "hash" };

        var session = CustomerSession.Open(new ClaimsPrincipal(portal), emailed, now.AddDays(30), now);

        Assert.Equal(expected, CustomerSession.GetLink(session)!.Contact);
        Assert.Equal(now.AddMinutes(minutesLeft), Session.GetExpiry(session));
    }

    [Fact]
    public async Task Sign_out_during_an_outage_holds_on_its_node_and_is_stored_afterwards()
    {
        var user = new ClaimsPrincipal([Operator(), Customer("customer-1")]);
        await _signOuts.RunOnceAsync(default);
        await RenameTableAsync("webhook_sign_outs", "unreadable");
        Assert.False(await _signOuts.AddAsync(user));
        Assert.Empty((await _sessions.RevalidateAsync(user)).Identities);

        await RenameTableAsync("unreadable", "webhook_sign_outs");
        await _signOuts.RunOnceAsync(default);

        using var elsewhere = StartSignOuts();
        await elsewhere.RunOnceAsync(default);
        Assert.Empty((await CreateValidator(Keys, elsewhere).RevalidateAsync(user)).Identities);
    }

    [Fact]
    public async Task Restarted_node_accepts_earlier_staff_sessions_only_once_it_has_read_the_sign_outs()
    {
        var (signedOut, kept) = (Operator(), Operator());
        Assert.True(await _signOuts.AddAsync(new ClaimsPrincipal(signedOut)));
        _clock.Advance(TimeSpan.FromMinutes(1));
        using var restarted = StartSignOuts();
        Assert.False(await restarted.ContainsStaffAsync(Operator()));

        var earlier = Task.WhenAll(restarted.ContainsStaffAsync(signedOut), restarted.ContainsStaffAsync(kept));
        Assert.False(earlier.IsCompleted);
        await restarted.RunOnceAsync(default);

        Assert.Equal([true, false], (await earlier).ToList());
    }

    [Fact]
    public void The_cookie_of_a_sign_in_and_ten_links_is_short_enough_for_nginx()
    {
        var cookie = new CookieAuthenticationOptions();
        SessionCookie.Configure(cookie, Keys, _sessions, new EphemeralDataProtectionProvider(), new SecureCookies(null));
        var user = new ClaimsPrincipal(
            [Operator(), .. Enumerable.Range(0, 10).Select(_ => Customer(RandomNumberGenerator.GetString("abcdefghijklmnopqrstuvwxyz0123456789", 128)))]);
        var text = cookie.TicketDataFormat.Protect(new AuthenticationTicket(user, Session.SchemeName));
        Assert.InRange(text.Length, 1, 3_000);
        Assert.Equal(user.Identities.Select(Session.GetId), cookie.TicketDataFormat.Unprotect(text)!.Principal.Identities.Select(Session.GetId));
    }

    [Fact]
    public void Cookies_are_compatible_with_releases_that_use_the_default_ticket_format()
    {
        var protection = new EphemeralDataProtectionProvider();
        var ours = new CookieAuthenticationOptions();
        SessionCookie.Configure(ours, Keys, _sessions, protection, new SecureCookies(null));
        var frameworks = new CookieAuthenticationOptions();
        new PostConfigureCookieAuthenticationOptions(protection).PostConfigure("Session", frameworks);
        var ticket = new AuthenticationTicket(new ClaimsPrincipal(Operator()), Session.SchemeName);
        var name = ticket.Principal.Identity!.Name;

        Assert.Equal(name, frameworks.TicketDataFormat.Unprotect(ours.TicketDataFormat.Protect(ticket))?.Principal.Identity?.Name);
        Assert.Equal(name, ours.TicketDataFormat.Unprotect(frameworks.TicketDataFormat.Protect(ticket))?.Principal.Identity?.Name);
    }

    [Fact]
    public async Task Expired_session_does_not_end_other_sessions_in_the_browser()
    {
        var (customer, key) = (Customer("customer-1"), Operator());
        _clock.Advance(TimeSpan.FromHours(1));
        Assert.Equal("ops", Assert.Single(await LiveAsync(key, customer)).Name);
    }

    [Fact]
    public async Task Revocation_on_another_node_ends_the_sessions_of_its_subscription_and_newer_links_open_it()
    {
        var (old, other) = (Customer("customer-1"), Customer("customer-2"));
        Assert.Equal(2, (await LiveAsync(old, other)).Count);

        await new LinkRevocations(_folder.OpenDatabase(), _clock, Changes.NeverRepeated()).RevokeAsync("customer-1", default);

        var made = Customer("customer-1", await _revocations.ReadAsync("customer-1"));
        Assert.Equal([Session.GetId(other), Session.GetId(made)], (await LiveAsync(old, other, made)).Select(Session.GetId));
    }

    [Fact]
    public void Customer_session_is_extended_to_an_hour_from_now()
    {
        var later = _clock.GetUtcNow().AddMinutes(10);
        Assert.Equal(later.AddHours(1), Session.GetExpiry(CustomerSession.Extend(Customer("customer-1"), later)!));
    }

    [Fact]
    public void Customer_session_is_extended_only_while_its_link_is_valid_and_keeps_its_options()
    {
        var link = new CustomerLink("customer-1", 1, "ops", 3) { Options = new("https://app.example.com/", "ann") };
        var now = _clock.GetUtcNow();
        var ends = now.AddMinutes(90);
        var next = CustomerSession.Extend(CustomerSession.Create(link, ends, now), now.AddMinutes(58))!;
        Assert.Equal((link, now.AddMinutes(118)), (CustomerSession.GetLink(next), Session.GetExpiry(next)));
        Assert.Null(CustomerSession.Extend(next, ends));
    }

    [Fact]
    public void Key_fingerprint_is_unique_and_differs_from_the_key_and_its_hash()
    {
        var hash = Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData("operator-key-of-this-test"u8));
        var keys = new ApiKeyRing(
            [new() { Name = "a", KeyHash = hash, Role = ApiRole.Operator }, new() { Name = "b", Key = "another-key-of-this-test", Role = ApiRole.Sender }]);
        var found = keys.Find("operator-key-of-this-test")!;
        Assert.Equal(found, keys.FindByFingerprint(found.Fingerprint));
        Assert.NotEqual(hash, found.Fingerprint);
        Assert.NotEqual(found.Fingerprint, keys.Find("another-key-of-this-test")!.Fingerprint);
        Assert.Null(keys.FindByFingerprint(hash));
    }

    [Fact]
    public void A_customers_session_lasts_an_hour_however_soon_its_link_expires_and_has_no_role()
    {
        var now = _clock.GetUtcNow();
        var link = new CustomerLink("customer-1", 2, "ops");
        var session = CustomerSession.Create(link, now.AddDays(7), now);
        Assert.Equal(link, CustomerSession.GetLink(session));
        Assert.Equal(now.AddHours(1), Session.GetExpiry(session));
        Assert.Equal(now.AddHours(1), Session.GetExpiry(CustomerSession.Create(link, now.AddMinutes(1), now)));
        Assert.DoesNotContain(session.Claims, claim => claim.Type == ClaimTypes.Role);
        Assert.Null(CustomerSession.GetLink(new ClaimsIdentity()));
    }

    [Fact]
    public void Customer_actions_are_attributed_to_the_issuing_key_and_operator_actions_to_their_own()
    {
        var now = _clock.GetUtcNow();
        var customer = CustomerSession.Create(new CustomerLink("customer-1", 2, "ops"), now.AddDays(7), now);
        var other = CustomerSession.Create(new CustomerLink("customer-2", 1, "support"), now.AddDays(7), now);
        var nightShift = Session.Create(new KnownKey("night-shift", ApiRole.Operator, "mark"), now);
        Assert.Equal("ops", CustomerSession.GetKeyName(new ClaimsPrincipal([other, customer]), "customer-1"));
        Assert.Equal("night-shift", CustomerSession.GetKeyName(new ClaimsPrincipal([nightShift, other, customer]), "customer-1"));
    }

    [Fact]
    public void Extended_session_stays_bound_to_the_contact_that_its_link_was_emailed_to()
    {
        var link = new CustomerLink("customer-1", 1, "ops") { Contact = "hash-of-the-contact" };
        var now = _clock.GetUtcNow();
        var extended = CustomerSession.Extend(CustomerSession.Create(link, now.AddDays(7), now), now.AddMinutes(10))!;
        Assert.Equal(link, CustomerSession.GetLink(extended));
    }

    [Fact]
    public async Task Contacts_session_is_unchecked_while_its_subscription_does_not_reply()
    {
        var link = new CustomerLink("customer-1", 1, "mail") { Contact = "hash-of-the-contact" };
        var session = CustomerSession.Create(link, _clock.GetUtcNow().AddDays(7), _clock.GetUtcNow());
        Assert.True(CustomerSession.IsUnchecked(Assert.Single(await LiveAsync(session))));
    }

    [Fact]
    public async Task Cookie_of_a_demoted_key_loses_its_former_role()
    {
        var demoted = new ApiKeyRing([new() { Name = "ops", Key = "operator-key-of-this-test", Role = ApiRole.Support }]);
        var cookie = new CookieAuthenticationOptions();
        var sessions = CreateValidator(demoted, _signOuts);
        SessionCookie.Configure(cookie, demoted, sessions, new EphemeralDataProtectionProvider(), new SecureCookies(null));
        var context = new CookieValidatePrincipalContext(
            new DefaultHttpContext(), new AuthenticationScheme(Session.SchemeName, null, typeof(CookieAuthenticationHandler)),
            cookie, new AuthenticationTicket(new ClaimsPrincipal(Operator()), Session.SchemeName));

        await cookie.Events.ValidatePrincipal(context);

        Assert.Equal("support", Assert.Single(context.Principal!.FindAll(ClaimTypes.Role)).Value, ignoreCase: true);
    }

    private SignOuts StartSignOuts() => new(
        new SignOutTable(_folder.OpenDatabase()), Changes.NeverRepeated(), _clock, NullLogger<SignOuts>.Instance);

    private SessionValidator CreateValidator(ApiKeyRing keys, SignOuts signOuts) => new(
        keys, new SignInOptions(), signOuts, _revocations,
        (_, _) => Task.FromResult<Result<SubscriptionView>>(new CommandRejected(CommandError.Unavailable, null, "timeout")),
        _clock);

    private Task RenameTableAsync(string from, string to) =>
        _folder.OpenDatabase().ExecuteAsync($"ALTER TABLE {from} RENAME TO {to}", []);

    private ClaimsIdentity Operator() => Session.Create(Keys.Find("operator-key-of-this-test")!, _clock.GetUtcNow());

    private ClaimsIdentity Customer(string id, int revocations = 0) =>
        CustomerSession.Create(new CustomerLink(id, 1, "ops", revocations), _clock.GetUtcNow().AddDays(7), _clock.GetUtcNow());

    private async Task<List<ClaimsIdentity>> LiveAsync(params ClaimsIdentity[] sessions) =>
        [.. (await _sessions.RevalidateAsync(new ClaimsPrincipal(sessions))).Identities];
}
