namespace Webhook.Cluster.Security;

/// <summary>Decides which cookies get the attribute <c>Secure</c>.</summary>
internal sealed class SecureCookies(string? publicUrl)
{
    /// <summary>Behind a proxy that is not trusted, a request seems to use HTTP. Cookies ignore the port.</summary>
    public bool ApplyTo(HttpRequest request) => request.IsHttps || IsPublicHttpsHost(request.Host);

    private bool IsPublicHttpsHost(HostString host) =>
        Uri.TryCreate(publicUrl, UriKind.Absolute, out var url)
        && url.Scheme == Uri.UriSchemeHttps
        && Uri.TryCreate($"https://{host.ToUriComponent()}", UriKind.Absolute, out var requested)
        && string.Equals(url.IdnHost, requested.IdnHost, StringComparison.OrdinalIgnoreCase);
}
