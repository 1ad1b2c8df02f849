namespace Webhook.Cli;

/// <summary>Explains a redirect, which the CLI does not follow.</summary>
internal static class RedirectAdvice
{
    /// <summary>Omits the query, in which a sign-in page can have a token.</summary>
    private const UriComponents Shown = UriComponents.SchemeAndServer | UriComponents.Path;

    /// <summary>Returns null unless <paramref name="response"/> is a redirect.</summary>
    public static string? For(Uri baseUrl, HttpResponseMessage response) =>
        (int)response.StatusCode is >= 300 and < 400 and var status && response.Headers.Location is { } location
            ? $"{status}: {For(baseUrl, response.RequestMessage!.RequestUri!, location)}"
            : null;

    /// <param name="baseUrl">The URL of the node, with a final slash.</param>
    /// <param name="requested">The URL of the request.</param>
    /// <param name="location">The response's <c>Location</c>, which may be relative.</param>
    public static string For(Uri baseUrl, Uri requested, Uri location)
    {
        if (!Uri.TryCreate(requested, location, out var target))
        {
            return $"{Format(baseUrl)} redirects to an invalid URL. {CommandLine.UrlHint}";
        }

        var route = requested.Segments[baseUrl.Segments.Length..];
        if (FindBaseUrl(target, route) is { } moved && moved != Format(baseUrl))
        {
            return $"{Format(baseUrl)} has moved. Use --url {moved}";
        }

        return $"{Format(baseUrl)} redirects to {Format(target)}, which is not the API. If that is a sign-in page, exempt "
            + $"/{route[0].TrimEnd('/')} from the proxy's sign-in. {CommandLine.UrlHint}";
    }

    /// <summary>The part of <paramref name="target"/> before the route; null if the target does not end with the route.</summary>
    private static string? FindBaseUrl(Uri target, string[] route)
    {
        var ending = target.Segments.TakeLast(route.Length);
        if (!ending.Select(Uri.UnescapeDataString).SequenceEqual(route.Select(Uri.UnescapeDataString)))
        {
            return null;
        }

        var prefix = string.Concat(target.Segments.SkipLast(route.Length));
        return Format(new UriBuilder(target) { Path = prefix }.Uri);
    }

    private static string Format(Uri url) => url.GetComponents(Shown, UriFormat.UriEscaped).TrimEnd('/');
}
