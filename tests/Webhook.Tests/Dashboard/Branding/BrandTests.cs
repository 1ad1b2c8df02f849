using System.Net;
using MudBlazor.Utilities;
using Webhook.Cluster.Dashboard.Branding;

namespace Webhook.Tests.Dashboard.Branding;

public sealed class BrandTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("#ff6600")]
    [InlineData("ffee00")]
    [InlineData("#000")]
    [InlineData("rgb(255, 255, 255)")]
    [InlineData("#0b5d78")]
    public void Any_accent_colour_has_enough_contrast_in_both_themes(string text)
    {
        var accent = AccentColor.Parse(text)!;
        foreach (var (color, surface, page) in new[] { (accent.Light, "#ffffff", "#f4f6f6"), (accent.Dark, "#161d20", "#0e1315") })
        {
            Assert.Matches("^#[0-9a-f]{6}$", color);
            Assert.True(AccentColor.Contrast(new MudColor(color), new MudColor(surface)) >= 4.5);
            Assert.True(AccentColor.Contrast(new MudColor(color), new MudColor(page)) >= 4.5);
        }
    }

    [Theory]
    [InlineData("#ff0000", 4.0)]
    [InlineData("#00ff00", 1.37)]
    [InlineData("#0000ff", 8.59)]
    [InlineData("#767676", 4.54)]
    public void Contrast_with_white_is_the_WCAG_ratio(string color, double ratio) =>
        Assert.Equal(ratio, AccentColor.Contrast(new MudColor(color), new MudColor("#ffffff")), precision: 2);

    [Fact]
    public void A_colour_with_enough_contrast_is_unchanged()
    {
        Assert.Equal("#0b5d78", AccentColor.Parse("#0B5D78")!.Light);
        Assert.Equal("#74c6e2", AccentColor.Parse("#74c6e2")!.Dark);
    }

    [Theory]
    [InlineData("Name", "A name that is far too long for the top of a page", "Name is too long")]
    [InlineData("AccentColor", "greenish", "AccentColor is not a colour")]
    [InlineData("SupportAddress", "our help desk", "SupportAddress is invalid")]
    [InlineData("SupportAddress", "javascript:alert(1)", "SupportAddress is invalid")]
    [InlineData("LogoPath", "/nowhere/logo.svg", "LogoPath cannot be read")]
    public void Invalid_branding_settings_fail_validation(string key, string value, string fault) =>
        Assert.StartsWith($"Webhook:Dashboard:{fault}", Assert.Single(OptionsFaults.Of(($"Dashboard:{key}", value))), StringComparison.Ordinal);

    [Fact]
    public void A_logo_must_be_an_image() =>
        Assert.Contains("not a supported image", Assert.Single(OptionsFaults.Of(("Dashboard:LogoPath", FileOf("logo.txt", "Acme")))), StringComparison.Ordinal);

    [Fact]
    public void A_name_has_at_most_40_characters()
    {
        Assert.Empty(OptionsFaults.Of(("Dashboard:Name", new string('x', 40))));
        Assert.Single(OptionsFaults.Of(("Dashboard:Name", new string('x', 41))));
    }

    [Fact]
    public void A_logo_has_at_most_256_KiB()
    {
        var largest = """<svg xmlns="http://www.w3.org/2000/svg"></svg>""".PadRight(256 * 1024);
        Assert.Empty(OptionsFaults.Of(("Dashboard:LogoPath", FileOf("logo.svg", largest))));
        Assert.Single(OptionsFaults.Of(("Dashboard:LogoPath", FileOf("logo.svg", largest + " "))));
    }

    [Fact]
    public async Task Anonymous_pages_show_the_platforms_branding()
    {
        const string Drawing = """<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 9 9"><circle cx="4" cy="4" r="4"/></svg>""";
        await using var node = await ApiNode.StartAsync(
        [
            .. KeyedNode.Keys, "--Webhook:Dashboard:Name=Acme <Academy>", $"--Webhook:Dashboard:LogoPath={FileOf("logo.svg", Drawing)}",
            "--Webhook:Dashboard:AccentColor=#aa3300", "--Webhook:Dashboard:SupportAddress=help@acme.example",
        ]);
        using var visitor = new ScriptlessBrowser(node);
        foreach (var path in new[] { "/sign-in", "/docs", "/link" })
        {
            var html = await visitor.Http.GetStringAsync(new Uri(path, UriKind.Relative));
            Assert.Contains("Acme &lt;Academy&gt;</title>", html, StringComparison.Ordinal);
            Assert.Contains("--accent-light: #aa3300", html, StringComparison.Ordinal);
            Assert.Contains("src=\"./logo\"", html, StringComparison.Ordinal);
            Assert.Contains("href=\"mailto:help@acme.example\"", html, StringComparison.Ordinal);
        }

        using var logo = await visitor.GetAsync("/logo");
        Assert.Equal(
            (HttpStatusCode.OK, "image/svg+xml", Drawing),
            (logo.StatusCode, logo.Content.Headers.ContentType?.MediaType, await logo.Content.ReadAsStringAsync()));
        Assert.Contains("sandbox", Assert.Single(logo.Headers.GetValues("Content-Security-Policy")), StringComparison.Ordinal);
    }

    private string FileOf(string name, string text)
    {
        var path = Path.Combine(_folder.Path, name);
        File.WriteAllText(path, text);
        return path;
    }
}
