using System.Text;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

[Collection(nameof(Browsers))]
public sealed class CertificatePageTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_customer_uploads_a_pfx_file_and_cannot_take_it_to_another_host()
    {
        var root = TestCertificate.Create("Example Root CA, O=Example Ltd", isCa: true, days: 900);
        var client = TestCertificate.Create("lesson-results, O=Example Ltd", root, days: 20);
        await using var endpoint = await TlsEndpoint.StartAsync(TestCertificate.Create("gateway", root).Load());
        await Customers.CreateAsync("certified-1", $"{endpoint.Url}");
        await Window.Page.GotoAsync(await Customers.LinkAsync("certified-1"));
        await Window.By(AriaRole.Button, "Open portal").ClickAsync();
        await Window.SaysAsync("Ready for the first event");

        await Window.OpenDialogAsync("Settings");
        await Window.UnfoldAsync("Trusted CA");
        await UploadAsync("Upload CA certificate", "root.crt", Encoding.ASCII.GetBytes(root.Pem));
        await Window.SaysAsync("root.crt will be used");
        await Window.UnfoldAsync("Client certificate");
        await UploadAsync("Upload client certificate", "gateway.pfx", client.ToPkcs12("right"));
        await Window.Labelled("File password").FillAsync("wrong");
        await Window.By(AriaRole.Button, "Unlock").ClickAsync();
        await Window.SaysAsync("The password is wrong");
        await Window.Labelled("File password").FillAsync("right");
        await Window.By(AriaRole.Button, "Unlock").ClickAsync();
        await Window.SaysAsync("gateway.pfx will be used");
        await Window.AssertAccessibleAsync();
        await Window.By(AriaRole.Button, "Save").ClickAsync();
        await Window.SaysAsync("Changes saved");
        await Expect(Window.Page.Locator("section.status")).ToContainTextAsync("The client certificate expires on");
        await Window.OpenDialogAsync("Send test");
        await Window.SaysAsync("Test delivered");
        await Window.LeaveDialogAsync("Close");

        await Window.OpenDialogAsync("Settings");
        await Window.Labelled("Callback URL").FillAsync($"https://localhost:{endpoint.Url.Port}/");
        await Window.By(AriaRole.Button, "Save").ClickAsync();
        await Expect(Window.Labelled("Callback URL")).ToHaveAttributeAsync("aria-invalid", "true");
        await Expect(Window.Page.Locator(".mud-input-control:has([aria-invalid=true])"))
            .ToContainTextAsync("Stored credentials are not sent to a new host");
        await Window.By(AriaRole.Button, "Remove client certificate").ClickAsync();
        await Window.By(AriaRole.Button, "Save").ClickAsync();
        await Customers.UntilAsync("certified-1", view => !view.TryGetProperty("client_certificate", out _), "the certificate is removed");
        Window.AssertQuiet();
    }

    [Fact]
    public async Task A_file_that_is_chosen_as_soon_as_the_form_appears_is_not_lost_on_a_slow_connection()
    {
        using var link = new DistantLink(Cluster.Nodes[0].Setup.Url);
        var root = TestCertificate.Create("Example Root CA", isCa: true, days: 900);
        await Customers.CreateAsync("certified-2", "https://example.com/hook");
        await Window.OpenPortalAsync(link.Url + await Customers.LinkAsync("certified-2"));
        link.RoundTrip = TimeSpan.FromMilliseconds(800);
        await Window.OpenDialogAsync("Settings");

        await link.StallAsync(async () =>
        {
            await Window.UnfoldAsync("Trusted CA");
            await UploadAsync("Upload CA certificate", "root.crt", Encoding.ASCII.GetBytes(root.Pem));
        });

        await Window.SaysAsync("root.crt will be used");
    }

    private Task UploadAsync(string label, string name, byte[] content) =>
        Window.Labelled(label).SetInputFilesAsync(new FilePayload { Name = name, MimeType = "application/octet-stream", Buffer = content });
}
