using System.Text;
using System.Text.RegularExpressions;
using MudBlazor;

namespace Webhook.Tests.Browser;

/// <summary>The scripts rely on these details of Blazor and MudBlazor, which any upgrade can change.</summary>
[Collection(nameof(Browsers))]
public sealed class PrivateDetailTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    [Fact]
    [Trait("Category", "Gate")]
    public async Task Libraries_still_set_the_private_fields_that_the_scripts_read()
    {
        await Customers.CreateAsync("private-1", "https://example.com/hook");
        await Window.OpenPortalAsync(await Customers.LinkAsync("private-1"));
        await Window.Page.EvaluateAsync("Blazor.navigateTo(`${location.pathname}?tab=events`)");
        await Window.Page.WaitForFunctionAsync("() => history.state?._index > 0");

        await Window.OpenDialogAsync("Settings");
        await Window.UnfoldAsync("Trusted CA");

        await Window.Page.WaitForFunctionAsync("() => !!topDialog().closest('.mud-dialog-container').mudKeyInterceptor");
        await Window.Page.WaitForFunctionAsync("() => document.querySelector('[type=file]')?._blazorInputFileNextFileId >= 0");
    }

    [Fact]
    [Trait("Category", "Gate")]
    public void MudBlazor_still_has_the_classes_that_the_scripts_select()
    {
        var scripts = Directory.GetFiles(Repository.PathOf("src", "Webhook.Cluster", "wwwroot"), "*.js").Select(File.ReadAllText);
        var classes = Regex.Matches(string.Concat(scripts), @"\bmud-[a-z-]+").Select(match => match.Value).ToHashSet();
        // String literals are UTF-16, and can start at any byte.
        var library = Encoding.Latin1.GetString(File.ReadAllBytes(typeof(MudDialog).Assembly.Location)).Replace("\0", "");

        Assert.Contains("mud-dialog", classes);
        Assert.All(classes, name => Assert.True(library.Contains(name, StringComparison.Ordinal), $"{name} is gone."));
    }

    [Fact]
    public async Task Choice_of_a_file_is_not_repeated_forever_if_Blazor_never_marks_the_input()
    {
        var page = Window.Page;
        await page.Clock.InstallAsync();
        await page.SetContentAsync("<input type='file' onchange='window.changes = (window.changes ?? 0) + 1'>");
        await page.AddScriptTagAsync(new() { Path = Repository.PathOf("src", "Webhook.Cluster", "wwwroot", "file-input.js") });

        await page.SetInputFilesAsync("input", Repository.PathOf("docs", "lesson.json"));
        await page.Clock.RunForAsync(15_000);
        var changes = await page.EvaluateAsync<int>("changes");
        await page.Clock.RunForAsync(5_000);

        Assert.True(changes > 1, "The choice is repeated at first.");
        Assert.Equal(changes, await page.EvaluateAsync<int>("changes"));
    }
}
