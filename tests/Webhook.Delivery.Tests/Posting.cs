using System.Net;
using System.Net.Sockets;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Tests.Delivery;

/// <summary>Creates HTTP clients and requests for tests.</summary>
internal static class Posting
{
    /// <summary>Ten minutes. <c>PostAsync</c> gives up long before, so a POST that returns has not waited for this.</summary>
    public const int DistantTimeout = 600_000;

    public static readonly DateTimeOffset Now = DateTimeOffset.FromUnixTimeSeconds(1_614_265_330);

    public static WebhookHttpClient Poster(
        int timeoutMs = DistantTimeout, INameResolver? names = null, params string[] allowed) =>
        Poster(
            new DeliveryOptions { Timeout = TimeSpan.FromMilliseconds(timeoutMs) },
            names ?? new SystemNameResolver(new DeliveryOptions()),
            allowed.Length > 0 ? allowed : ["127.0.0.0/8"]);

    public static WebhookHttpClient Poster(DeliveryOptions options, INameResolver names, params string[] allowed) =>
        new(options, new EgressPolicy(allowed), names, TestVault.Shared, new FixedClock());

    /// <summary>A client that connects through <paramref name="dialler"/>, and never to the network.</summary>
    public static WebhookHttpClient Poster(NoDialler dialler, INameResolver names, params string[] allowed) =>
        new(
            new DeliveryOptions(),
            new EndpointConnector(new EgressPolicy(allowed), names, (addresses, _, _) => dialler.DialAsync(addresses)),
            TestVault.Shared,
            new FixedClock());

    /// <summary>A request for <paramref name="url"/>, signed with up to two secrets.</summary>
    public static PostRequest Request(Uri url, string? authorization = null, bool isTest = false, params string[] secrets) =>
        new(url, Settings(url, authorization, secrets), "event-1", "{\"é\":1}"u8.ToArray(), isTest);

    private static SubscriptionSettings Settings(Uri url, string? authorization, string[] secrets) => new(
        url.OriginalString, SecretOf(authorization), 1, SecretOf(secrets.ElementAtOrDefault(0)),
        SecretOf(secrets.ElementAtOrDefault(1)), DateTimeOffset.MaxValue);

    private static Secret? SecretOf(string? text) => text is null ? null : new Secret(text);

    public static async Task<PostResult> PostAsync(
        Uri url, int timeoutMs = DistantTimeout, string? authorization = null, INameResolver? names = null)
    {
        using var poster = Poster(timeoutMs, names);
        return await PostAsync(poster, url, authorization);
    }

    public static Task<PostResult> PostAsync(WebhookHttpClient poster, Uri url, string? authorization = null) =>
        poster.PostAsync(Request(url, authorization), CancellationToken.None).WaitAsync(TimeSpan.FromSeconds(60));

    /// <summary>Queues a POST for a healthy subscription, and also returns a task for its result.</summary>
    public static (IPendingPost Post, Task<PostResult?> Completion) Begin(IPostQueue queue, PostRequest request, DateTimeOffset due)
    {
        var ended = new TaskCompletionSource<PostResult?>(TaskCreationOptions.RunContinuationsAsynchronously);
        return (queue.Enqueue(request, due, isAfterTimeout: false, ended.SetResult), ended.Task);
    }

    /// <summary>Wall-clock time is frozen, so that timestamps are predictable. Elapsed time is real.</summary>
    private sealed class FixedClock : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => Now;
    }
}

/// <summary>Records the addresses that it is asked to dial, without connecting.</summary>
internal sealed class NoDialler
{
    private readonly List<string> _dialled = [];

    /// <summary>The dialled addresses, in order.</summary>
    public IReadOnlyList<string> Dialled => _dialled;

    public Task<Stream> DialAsync(IPAddress[] addresses)
    {
        _dialled.AddRange(addresses.Select(a => a.ToString()));
        throw new SocketException((int)SocketError.ConnectionRefused);
    }
}

/// <summary>A DNS resolver that never responds.</summary>
internal sealed class SilentNames : INameResolver
{
    public async Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellation)
    {
        await Task.Delay(Timeout.Infinite, cancellation);
        return [];
    }
}

/// <summary>A DNS resolver with scripted responses.</summary>
internal sealed class ScriptedNames(params IPAddress[][] answers) : INameResolver
{
    private int _asked;

    public Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellation) => answers.Length == 0
        ? throw new SocketException((int)SocketError.HostNotFound)
        : Task.FromResult(answers[Math.Min(_asked++, answers.Length - 1)]);
}
