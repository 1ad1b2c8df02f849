using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Webhook.Tests.Browser;

/// <summary>
/// A third-party site, such as a web chat, that shows one link. Nodes listen on 127.0.0.1, so browsers treat <c>localhost</c> as
/// a different site.
/// </summary>
internal sealed class OtherSite : LoopbackServer
{
    private OtherSite(string html)
    {
        Routes.MapGet("/", () => Results.Content($"<!DOCTYPE html><html lang=en><title>Chat</title><link rel=icon href=data:,>{html}</html>", "text/html"));
    }

    public string Url => Address.Replace("127.0.0.1", "localhost", StringComparison.Ordinal);

    public static Task<OtherSite> LinkingToAsync(string address) => StartAsync($"<a href=\"{WebUtility.HtmlEncode(address)}\">look at this</a>");

    /// <summary>Starts a site whose button posts a form to <paramref name="address"/>.</summary>
    public static Task<OtherSite> PostingToAsync(string address) =>
        StartAsync($"<form method=post action=\"{WebUtility.HtmlEncode(address)}\"><button>look at this</button></form>");

    private static Task<OtherSite> StartAsync(string html) => StartAsync(new OtherSite(html));
}
