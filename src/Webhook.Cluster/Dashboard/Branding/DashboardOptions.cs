namespace Webhook.Cluster.Dashboard.Branding;

/// <summary>Section <c>Webhook:Dashboard</c>: branding of the dashboard and the customer portal.</summary>
public sealed class DashboardOptions
{
    /// <summary>The platform name that customers see.</summary>
    public string Name { get; set; } = "Webhook.Actors";

    /// <summary>Path of the logo shown next to the name: an SVG, PNG, JPEG or WebP file.</summary>
    public string? LogoPath { get; set; }

    /// <summary>The colour of links and buttons.</summary>
    public string? AccentColor { get; set; }

    /// <summary>The support contact shown to customers: an email address or a URL.</summary>
    public string? SupportAddress { get; set; }
}
