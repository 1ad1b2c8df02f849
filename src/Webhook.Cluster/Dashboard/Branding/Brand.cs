using Webhook.Domain;

namespace Webhook.Cluster.Dashboard.Branding;

/// <summary>The platform's branding: name, logo, accent colour and support link.</summary>
/// <param name="Name">The platform's display name.</param>
/// <param name="Logo">The custom logo, or null to use the built-in logo.</param>
/// <param name="Accent">The custom accent colour, or null to use the default.</param>
/// <param name="SupportHref">The target of the support link, or null if none is configured.</param>
internal sealed record Brand(string Name, Logo? Logo, AccentColor? Accent, string? SupportHref)
{
    private const int MaxNameLength = 40;

    /// <summary>Creates the brand from validated <paramref name="options"/>.</summary>
    public static Brand From(DashboardOptions options) => new(
        options.Name,
        options.LogoPath is { } path ? Logo.Read(path) : null,
        options.AccentColor is { } color ? AccentColor.Parse(color) : null,
        options.SupportAddress is { } address ? HrefFor(address) : null);

    /// <summary>Returns a validation error for each invalid setting, starting with the setting's full key.</summary>
    public static IEnumerable<string> Validate(DashboardOptions options)
    {
        if (options.Name.Length > MaxNameLength)
        {
            yield return $"Webhook:Dashboard:Name is too long for the page header. Use at most {MaxNameLength} characters.";
        }

        if (options.LogoPath is { } path && Logo.Validate(path) is { } error)
        {
            yield return $"Webhook:Dashboard:LogoPath {error}";
        }

        if (options.AccentColor is { } color && AccentColor.Parse(color) is null)
        {
            yield return "Webhook:Dashboard:AccentColor is not a colour. Use a hex value such as #0b5d78.";
        }

        if (options.SupportAddress is { } address && HrefFor(address) is null)
        {
            yield return "Webhook:Dashboard:SupportAddress is invalid. Use an email address or an https:// URL.";
        }
    }

    private static string? HrefFor(string address) =>
        Uri.TryCreate(address, UriKind.Absolute, out var url) && url.Scheme is "https" or "http" or "mailto" ? url.AbsoluteUri
        : EmailAddress.IsValid(address) && EmailAddress.Parse(address) is { } mail
            ? $"mailto:{Uri.EscapeDataString(mail.User)}@{mail.Host}"
        : null;
}
