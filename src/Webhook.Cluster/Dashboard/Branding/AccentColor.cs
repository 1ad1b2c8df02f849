using MudBlazor.Utilities;

namespace Webhook.Cluster.Dashboard.Branding;

/// <summary>The accent colour, darkened or lightened for each theme until it meets WCAG's 4.5:1 contrast ratio.</summary>
/// <param name="Light">The colour in the light theme, as <c>#rrggbb</c>.</param>
/// <param name="Dark">The colour in the dark theme, as <c>#rrggbb</c>.</param>
internal sealed record AccentColor(string Light, string Dark)
{
    private const double MinContrast = 4.5;

    /// <summary>The darkest background of the light theme, and the lightest background of the dark theme.</summary>
    private static readonly MudColor LightSurface = new("#eef0f0"), DarkSurface = new("#1f282b");

    /// <summary>Returns null if <paramref name="text"/> is not a valid colour.</summary>
    public static AccentColor? Parse(string text) =>
        MudColor.TryParse(text.StartsWith('#') || text.Contains('(', StringComparison.Ordinal) ? text : $"#{text}", out var color)
            ? new AccentColor(
                Blend(new MudColor("#000000"), color, LightSurface), Blend(new MudColor("#ffffff"), color, DarkSurface))
            : null;

    /// <summary>The WCAG contrast ratio of two colours, from 1 to 21.</summary>
    public static double Contrast(MudColor one, MudColor other)
    {
        var (a, b) = (Luminance(one), Luminance(other));
        return (Math.Max(a, b) + 0.05) / (Math.Min(a, b) + 0.05);
    }

    private static string Blend(MudColor end, MudColor color, MudColor background)
    {
        var opaque = color.SetAlpha(255);
        var part = Enumerable.Range(0, 51).Select(i => MudColor.Lerp(opaque, end, i / 50f))
            .First(c => Contrast(c, background) >= MinContrast);
        return part.ToString(MudColorOutputFormats.Hex);
    }

    private static double Luminance(MudColor color) =>
        (0.2126 * Linear(color.R)) + (0.7152 * Linear(color.G)) + (0.0722 * Linear(color.B));

    private static double Linear(byte part) =>
        part / 255.0 is var p && p <= 0.04045 ? p / 12.92 : Math.Pow((p + 0.055) / 1.055, 2.4);
}
