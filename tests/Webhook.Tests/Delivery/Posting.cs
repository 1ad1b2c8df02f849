using System.Net;
using System.Net.Sockets;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Tests.Delivery;

/// <summary>Makes posters and requests for tests.</summary>
internal static class Posting
{
    public static readonly DateTimeOffset Now = DateTimeOffset.FromUnixTimeSeconds(1_614_265_330);

    public static WebhookHttpClient Poster(int timeoutMs = 10_000, INameResolver? names = null, params string[] allowed) => Poster(
        new DeliveryOptions { Timeout = TimeSpan.FromMilliseconds(timeoutMs) },
        names ?? new SystemNameResolver(new DeliveryOptions()),
        allowed.Length > 0 ? allowed : ["127.0.0.0/8"]);

    public static WebhookHttpClient Poster(DeliveryOptions options, INameResolver names, params string[] allowed) => new(options, new EgressPolicy(allowed), names, Vaults.Shared, new FixedClock());

    /// <summary>A poster whose connections go to <paramref name="dialler"/>, and so nowhere.</summary>
    public static WebhookHttpClient Poster(NoDialler dialler, INameResolver names, params string[] allowed) =>
        new(new DeliveryOptions(), new EndpointConnector(new EgressPolicy(allowed), names, (addresses, _, _) => dialler.DialAsync(addresses)), Vaults.Shared, new FixedClock());

    /// <summary>A request for <paramref name="url"/>, signed with up to two secrets.</summary>
    public static PostRequest Request(Uri url, string? authorization = null, bool isTest = false, params string[] secrets) =>
        new(url, Settings(url, authorization, secrets), "event-1", "{\"é\":1}"u8.ToArray(), isTest);

    private static SubscriptionSettings Settings(Uri url, string? authorization, string[] secrets) => new(
        url.OriginalString, SecretOf(authorization), 1, SecretOf(secrets.ElementAtOrDefault(0)), SecretOf(secrets.ElementAtOrDefault(1)), DateTimeOffset.MaxValue);

    private static Secret? SecretOf(string? text) => text is null ? null : new Secret(text);

    public static async Task<PostResult> PostAsync(Uri url, int timeoutMs = 10_000, string? authorization = null, INameResolver? names = null)
    {
        using var poster = Poster(timeoutMs, names);
        return await poster.PostAsync(Request(url, authorization), CancellationToken.None).WaitAsync(TimeSpan.FromSeconds(30));
    }

    /// <summary>Begins a POST of a subscription that is well; gives how it ends, too.</summary>
    public static (IPendingPost Post, Task<PostResult?> Completion) Begin(IPostQueue queue, PostRequest request, DateTimeOffset due)
    {
        var ended = new TaskCompletionSource<PostResult?>(TaskCreationOptions.RunContinuationsAsynchronously);
        return (queue.Enqueue(request, due, isAfterTimeout: false, ended.SetResult), ended.Task);
    }

    /// <summary>Wall time stands still, so that timestamps are known; elapsed time is real.</summary>
    private sealed class FixedClock : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => Now;
    }
}

/// <summary>Connects to nobody, and notes where it was to.</summary>
internal sealed class NoDialler
{
    private readonly List<string> _dialled = [];

    /// <summary>The addresses, in order.</summary>
    public IReadOnlyList<string> Dialled => _dialled;

    public Task<Stream> DialAsync(IPAddress[] addresses)
    {
        _dialled.AddRange(addresses.Select(a => a.ToString()));
        throw new SocketException((int)SocketError.ConnectionRefused);
    }
}

/// <summary>A name server that never answers.</summary>
internal sealed class SilentNames : INameResolver
{
    public async Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellation)
    {
        await Task.Delay(Timeout.Infinite, cancellation);
        return [];
    }
}

/// <summary>A name server that says what the test wants.</summary>
internal sealed class ScriptedNames(params IPAddress[][] answers) : INameResolver
{
    private int _asked;

    public Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellation) => answers.Length == 0
        ? throw new SocketException((int)SocketError.HostNotFound)
        : Task.FromResult(answers[Math.Min(_asked++, answers.Length - 1)]);
}
