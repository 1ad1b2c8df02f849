using System.CommandLine;
using System.Net;
using System.Text;

namespace Webhook.Cli;

/// <summary>The <c>health</c> command. It exits only with 0 or 1, because Docker reserves all other codes.</summary>
internal static class HealthCommand
{
    private const int MaxResponseBytes = 64 * 1024;

    /// <summary>Longer than the node's database check, and shorter than the timeout of the image's health check.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(8);

    public static Command Create(INodeHost host)
    {
        var live = new Option<bool>("--live")
        {
            Description = "Check only that the process works, for platforms that restart a node when its check fails",
        };
        var health = new Command(
            "health",
            "Check that a node is ready. Needs no API key. Without --url, prefers the Webhook:Http:Url of the local settings. "
                + "Exit code: 0 ready, otherwise 1")
        {
            live,
        };
        health.SetAction(async parsed =>
        {
            try
            {
                var own = parsed.GetResult(CommandLine.Url) is { Implicit: false } ? null : host.ReadListenUrl();
                var node = (own ?? parsed.GetRequiredValue(CommandLine.Url)).GetLeftPart(UriPartial.Path).TrimEnd('/');
                return await CheckAsync(new Uri($"{node}/"), parsed.GetValue(live) ? "live" : "ready", own is not null);
            }
            catch (InvalidSettingsException e)
            {
                return Fail(e.Message);
            }
        });
        return health;
    }

    private static async Task<int> CheckAsync(Uri node, string check, bool isLocal)
    {
        var url = new Uri(node, $"healthz/{check}");
        // The local node's certificate is issued for its public name, not for its listen address. The request has no secrets.
        using var handler = new HttpClientHandler
        {
            AllowAutoRedirect = false,
            UseProxy = !isLocal,
            ServerCertificateCustomValidationCallback =
                isLocal ? HttpClientHandler.DangerousAcceptAnyServerCertificateValidator : null,
        };
        using var http = new HttpClient(handler) { Timeout = Timeout, MaxResponseContentBufferSize = MaxResponseBytes };
        http.DefaultRequestHeaders.UserAgent.Add(ApiConnection.UserAgent);
        var shown = url.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped);
        try
        {
            using var response = await http.GetAsync(url);
            if (RedirectAdvice.For(node, response) is { } advice)
            {
                return Fail(advice);
            }

            var lines = Encoding.UTF8.GetString(await response.Content.ReadAsByteArrayAsync()).Split('\n');
            if ((response.StatusCode, lines[0]) is not
                ((HttpStatusCode.OK, "Healthy" or "Degraded") or (HttpStatusCode.ServiceUnavailable, "Unhealthy")))
            {
                return Fail(
                    $"{(int)response.StatusCode}: {shown} did not return a node's health. Check the URL, and that the node is "
                        + "running.");
            }

            Array.ForEach(lines, line => Console.WriteLine(TerminalText.Escape(line)));
            return response.IsSuccessStatusCode ? 0 : 1;
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            var reason = e is TaskCanceledException
                ? $"no response within {Timeout.TotalSeconds} seconds"
                : ApiConnection.DescribeCause(e).TrimEnd('.');
            return Fail($"Cannot reach {shown}: {reason}. Check that a node is running there, or specify one with --url.");
        }
    }

    private static int Fail(string message)
    {
        Console.Error.WriteLine(TerminalText.Escape(message));
        return 1;
    }
}
