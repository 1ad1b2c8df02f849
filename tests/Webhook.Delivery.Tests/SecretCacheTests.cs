using System.Collections.Concurrent;
using System.Security.Cryptography;
using Microsoft.Extensions.Time.Testing;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Tests.Delivery;

public sealed class SecretCacheTests : IAsyncLifetime
{
    private const string Token = "Bearer 7fK2mQ9xW4pL8zR1";

    private readonly CountingVault _vault = new();
    private readonly FakeTimeProvider _clock = new(Posting.Now);
    private ScriptedEndpoint _endpoint = null!;

    public async Task InitializeAsync() => _endpoint = await ScriptedEndpoint.StartAsync(Echo);

    public async Task DisposeAsync() => await _endpoint.DisposeAsync();

    [Fact]
    public async Task Secrets_are_decrypted_once_and_redacted_from_every_response()
    {
        using var client = CreateClient();
        var request = CreateRequest();
        for (var i = 0; i < 3; i++)
        {
            Assert.Equal("Received [secret]", (await client.PostAsync(request, default)).Excerpt);
        }

        Assert.Equal(3, _vault.Decrypted);
        Assert.All(_endpoint.All, post => Assert.Equal(Token, post.Headers["Authorization"]));
    }

    [Fact]
    public async Task Other_settings_never_get_the_cached_secrets()
    {
        using var client = CreateClient();
        var request = CreateRequest();
        await client.PostAsync(request, default);
        var changed = request.Settings with { Authorization = Encrypt("Bearer 3dN6vB0cX5hJ") };

        var result = await client.PostAsync(request with { Settings = changed }, default);

        Assert.Equal("Bearer 3dN6vB0cX5hJ", _endpoint.All[^1].Headers["Authorization"]);
        Assert.Equal("Received [secret]", result.Excerpt);
    }

    [Fact]
    public async Task Overlap_of_a_rotation_ends_on_time()
    {
        using var client = CreateClient();
        var request = CreateRequest();
        _clock.Advance(TimeSpan.FromHours(1) - TimeSpan.FromTicks(1));
        await client.PostAsync(request, default);
        _clock.Advance(TimeSpan.FromTicks(1));
        await client.PostAsync(request, default);

        Assert.Equal([2, 1], _endpoint.All.Select(CountSignatures));
        Assert.Null(request.SecretCache!.Find(request.Settings, _clock.GetUtcNow())!.Plaintext.PreviousSecret);
    }

    [Fact]
    public async Task Failure_to_decrypt_is_not_remembered()
    {
        using var client = CreateClient();
        var request = CreateRequest();
        _vault.Lost = request.Settings.Authorization;
        Assert.Equal(ErrorKind.UndecryptableSecret, (await client.PostAsync(request, default)).ErrorKind);
        _vault.Lost = request.Settings.PreviousSecret;
        await client.PostAsync(request, default);
        _vault.Lost = null;
        await client.PostAsync(request, default);

        Assert.Equal([1, 2], _endpoint.All.Select(CountSignatures));
    }

    [Fact]
    public async Task Cache_that_is_closed_during_a_POST_stays_empty()
    {
        using var client = CreateClient();
        var request = CreateRequest();
        await client.PostAsync(request, default);
        Assert.NotEqual(0, client.CacheBudget.Bytes);
        _endpoint.Answer = post =>
        {
            request.SecretCache!.Close();
            return Echo(post);
        };

        Assert.Equal("Received [secret]", (await client.PostAsync(request, default)).Excerpt);

        Assert.Equal(0, client.CacheBudget.Bytes);
        Assert.Null(request.SecretCache!.Find(request.Settings, Posting.Now));
    }

    [Fact]
    public async Task Subscriptions_beyond_the_budget_deliver_without_a_cache()
    {
        // The redactor for a token of this length takes about 90 KB.
        using var client = CreateClient(budget: 200_000);
        var token = $"Bearer {new Random(1).GetHexString(4_000)}";
        var requests = Enumerable.Range(0, 5).Select(_ => CreateRequest(token)).ToList();
        foreach (var request in requests)
        {
            Assert.Equal("Received [secret]", (await client.PostAsync(request, default)).Excerpt);
        }

        Assert.Equal(2, requests.Count(request => request.SecretCache!.Find(request.Settings, Posting.Now) is not null));
        requests.ForEach(request => request.SecretCache!.Close());
        Assert.Equal(0, client.CacheBudget.Bytes);
    }

    [Fact]
    public async Task Each_renewed_OAuth_token_is_redacted_with_32_POSTs_in_flight()
    {
        var uses = new ConcurrentDictionary<string, int>();
        await using var tokens = await ScriptedEndpoint.StartAsync(_ => new(200, $$"""{"access_token":"{{Guid.NewGuid()}}"}"""));
        _endpoint.Answer = post =>
        {
            var isExpired = uses.AddOrUpdate(post.Headers["Authorization"], 1, (_, count) => count + 1) > 40;
            return Echo(post) with { Status = isExpired ? 401 : 200 };
        };
        using var client = Posting.Poster();
        var request = CreateRequest();
        var oauth = new OAuthClient(tokens.Url, "client", Encrypt("client-secret"), Scope: null);
        request = request with { Settings = request.Settings with { Authorization = null, OAuth = oauth } };

        await Parallel.ForAsync(0, 320, new ParallelOptions { MaxDegreeOfParallelism = 32 }, async (_, cancellation) =>
            Assert.Equal("Received [secret]", (await client.PostAsync(request, cancellation)).Excerpt));

        Assert.InRange(uses.Count, 4, 320);
    }

    private static Reply Echo(Received post) => new(200, $"Received {post.Headers["Authorization"]}");

    private static int CountSignatures(Received post) => post.Headers["webhook-signature"].Split(' ').Distinct().Count();

    private static Secret Encrypt(string value) => TestVault.Shared.Encrypt(new Secret(value));

    private WebhookHttpClient CreateClient(long budget = long.MaxValue) =>
        new(new DeliveryOptions(), new EgressPolicy(["127.0.0.0/8"]), new ScriptedNames(), _vault, _clock)
        {
            CacheBudget = new SecretCacheBudget(budget),
        };

    private PostRequest CreateRequest(string authorization = Token) => Posting.Request(new Uri(_endpoint.Url)) with
    {
        Settings = new SubscriptionSettings(
            _endpoint.Url, Encrypt(authorization), 1, Encrypt(WebhookSignature.GenerateSecret()),
            Encrypt(WebhookSignature.GenerateSecret()), Posting.Now.AddHours(1)),
        SecretCache = new SecretCache(),
    };

    private sealed class CountingVault : ISecretDecryptor
    {
        public int Decrypted { get; private set; }

        public Secret? Lost { get; set; }

        public Secret Decrypt(Secret secret)
        {
            Decrypted += secret.IsEncrypted ? 1 : 0;
            return secret == Lost ? throw new CryptographicException() : TestVault.Shared.Decrypt(secret);
        }
    }
}
