using Microsoft.Extensions.Time.Testing;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Tests.Delivery;

public sealed class TokenCacheTests
{
    private static readonly OAuthClient Client = new("https://login.example.com/token", "a", new Secret("b"), null);

    private readonly FakeTimeProvider _clock = new();
    private int _asked;

    [Fact]
    public async Task Token_is_cached_until_it_expires()
    {
        var tokens = Cache(TimeSpan.FromMinutes(1));
        Assert.Same(await tokens.GetAsync(Client), await tokens.GetAsync(Client with { }));
        _clock.Advance(TimeSpan.FromSeconds(59));
        await tokens.GetAsync(Client);
        Assert.Equal(1, _asked);

        _clock.Advance(TimeSpan.FromSeconds(1));
        await tokens.GetAsync(Client);
        Assert.Equal(2, _asked);
    }

    [Fact]
    public async Task New_token_is_fetched_after_a_settings_change()
    {
        var tokens = Cache(TimeSpan.FromMinutes(1));
        await tokens.GetAsync(Client);
        await tokens.GetAsync(Client with { Scope = "events" });
        Assert.Equal(2, _asked);
    }

    [Fact]
    public async Task Only_the_refused_token_is_evicted()
    {
        var tokens = Cache(TimeSpan.FromMinutes(1));
        var first = await tokens.GetAsync(Client);
        tokens.Forget(Client, first);
        var second = await tokens.GetAsync(Client);
        tokens.Forget(Client, first);
        Assert.Same(second, await tokens.GetAsync(Client));
    }

    private TokenCache Cache(TimeSpan lifetime) => new(
        _ => Task.FromResult(new TokenResult(new Secret($"Bearer {++_asked}")) { Lifetime = lifetime }), _clock);
}
