using Webhook.Bench.Running;

namespace Webhook.Bench.Processes;

/// <summary>The endpoint's response bodies. No two are equal, so a node cannot gain from caching them.</summary>
internal static class EndpointBodies
{
    private static readonly string Styles = string.Concat(Enumerable.Range(1, 60).Select(
        number => $".panel-{number} {{ margin: 0 auto; padding: {number}px; color: #333; font-family: sans-serif; }}\n"));

    public static string Success() => $$"""{"status":"received","request_id":"{{CreateId()}}"}""";

    public static string Token() =>
        $$"""{"access_token":"{{CustomerSettings.CreateJwt($"{CreateId()}")}}","token_type":"Bearer","expires_in":3600}""";

    /// <summary>About 6 KB, mostly inline styles, like the error page of a web framework or a CDN.</summary>
    public static string ErrorPage() => $"""
        <!DOCTYPE html>
        <html lang="en">
        <head>
          <meta charset="utf-8">
          <meta name="viewport" content="width=device-width, initial-scale=1">
          <title>500 Internal Server Error</title>
          <style>{Styles}</style>
          <script>setTimeout(() => location.reload(), 60000);</script>
        </head>
        <body>
          <nav class="panel-1"><a href="/">Home</a> &middot; <a href="/status?from=error&amp;code=500">Status</a></nav>
          <main class="panel-2">
            <h1>This service is having trouble</h1>
            <p>The server couldn&#39;t complete your request. Our team has been notified, and is working on a fix.</p>
            <h2>What you can do</h2>
            <ul>
              <li>Wait a few minutes, and then reload this page.</li>
              <li>Check the <a href="/status">status page</a> for planned maintenance.</li>
              <li>If the problem continues, <a href="/support?topic=server%20error">contact support</a>.</li>
            </ul>
            <p class="panel-3">Request id: <code>{CreateId()}</code></p>
          </main>
          <footer class="panel-4">&copy; Example Inc. &ndash; <a href="/privacy">Privacy</a></footer>
        </body>
        </html>
        """;

    /// <summary>Avoids the system call in <see cref="Guid.NewGuid"/>, since the endpoint shares the nodes' cores.</summary>
    private static Guid CreateId()
    {
        Span<byte> bytes = stackalloc byte[16];
        Random.Shared.NextBytes(bytes);
        return new Guid(bytes);
    }
}
