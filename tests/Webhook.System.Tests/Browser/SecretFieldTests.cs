using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

[Collection(nameof(Browsers))]
[Trait("Category", "Gate")]
public sealed class SecretFieldTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    private const string Mask = "-webkit-text-security";

    [Fact]
    public async Task Secrets_are_masked_but_only_the_sign_in_page_looks_like_a_login()
    {
        await Customers.CreateAsync("masked-1", Endpoint.UrlOf("well"));
        await Window.Page.GotoAsync("/sign-in");
        await Expect(Window.Labelled("API key")).ToHaveAttributeAsync("type", "password");
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.GoAsync("/subscriptions/masked-1");
        await Window.OpenDialogAsync("Settings");

        await AssertSecretAsync("Authorization header");
        await Window.By(AriaRole.Button, "Show value").ClickAsync();
        await Expect(Window.Labelled("Authorization header")).ToHaveCSSAsync(Mask, "none");

        await Window.Labelled("Use OAuth 2.0 client credentials").CheckAsync();
        await AssertSecretAsync("Client secret");

        await Window.UnfoldAsync("Custom headers");
        await Window.By(AriaRole.Button, "Add header").ClickAsync();
        await AssertSecretAsync("Header value");

        await Window.UnfoldAsync("Client certificate");
        var encrypted = TestCertificate.Create("client").ToPkcs12("right");
        await Window.Labelled("Upload client certificate").SetInputFilesAsync(
            new FilePayload { Name = "client.pfx", MimeType = "application/octet-stream", Buffer = encrypted });
        await AssertSecretAsync("File password");
        await Window.ShootAsync("secrets", isWhole: false);
        Window.AssertQuiet();
    }

    [Fact]
    public async Task The_field_shows_that_a_value_is_set_until_it_is_removed()
    {
        await Customers.CreateAsync("masked-2", Endpoint.UrlOf("well"));
        using var changed = await Cluster.Nodes[0].Api.PutAsJsonAsync(
            "/v1/subscriptions/masked-2", new { authorization = "Bearer 7f3k" });
        changed.EnsureSuccessStatusCode();
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.GoAsync("/subscriptions/masked-2");
        await Window.OpenDialogAsync("Settings");
        var marked = Window.Page.GetByPlaceholder("value is set");

        await Expect(marked).ToHaveAccessibleNameAsync("Authorization header");
        await Expect(marked).ToBeEmptyAsync();
        await Window.AssertNoLoginAsync();

        await Window.By(AriaRole.Button, "Remove Authorization").ClickAsync();
        await Expect(marked).ToHaveCountAsync(0);
    }

    private async Task AssertSecretAsync(string label)
    {
        var input = Window.Labelled(label);
        await input.FillAsync("Bearer 7f3k");
        await Window.AssertNoLoginAsync();
        await Expect(input).ToHaveCSSAsync(Mask, "disc");
        await Expect(input).ToHaveAttributeAsync("autocomplete", "off");
        await Expect(input).ToHaveAttributeAsync("spellcheck", "false");
    }
}
