using System.Net;

namespace Webhook.Domain;

/// <summary>Formats HTTP status codes for error messages.</summary>
public static class HttpStatusText
{
    /// <summary>
    /// Returns text such as <c>HTTP 502 Bad Gateway</c>, or <c>HTTP 419</c> for an unregistered code. The reason phrase is the
    /// standard one, because an endpoint's own could contain personal data.
    /// </summary>
    public static string Describe(int status)
    {
        using var response = status is >= 100 and <= 599 ? new HttpResponseMessage((HttpStatusCode)status) : null;
        return response?.ReasonPhrase is { } phrase ? $"HTTP {status} {phrase}" : $"HTTP {status}";
    }
}
