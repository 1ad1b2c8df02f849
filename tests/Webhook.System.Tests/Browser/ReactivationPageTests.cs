using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Webhook.Tests.Browser;

[Collection(nameof(Browsers))]
public sealed class ReactivationPageTests(DashboardCluster cluster, Chromium chromium) : OnCluster(cluster, chromium)
{
    private const string Confirm = "Reactivate for the same customer";

    private static readonly object OAuth = new { token_url = "https://a.invalid/token", client_id = "c", client_secret = "old" };

    private ILocator Submit => Window.Page.GetByRole(AriaRole.Dialog).Locator(Window.By(AriaRole.Button, "Reactivate"));

    [Fact]
    public async Task A_new_host_gets_only_the_credentials_that_are_entered_again()
    {
        const string id = "returning-1";
        var headers = new Dictionary<string, string> { ["X-Api-Key"] = "old", ["X-Tenant"] = "old" };
        await CancelAsync(id, new { callback_url = "https://a.invalid/hook", headers, oauth = OAuth });
        await OpenAsync(id);
        await Window.Labelled("Callback URL").FillAsync(Endpoint.UrlOf("well"));
        await Submit.ClickAsync();
        await Window.SaysAsync("Correct the marked field");
        await Window.SaysAsync("enter the full value again");
        await Expect(Window.Text("Leave blank to keep")).ToHaveCountAsync(0);

        await Window.Labelled("X-Api-Key value").FillAsync("new-key");
        await Window.By(AriaRole.Button, "Remove X-Tenant").ClickAsync();
        await Window.By(AriaRole.Button, "Remove Client secret").ClickAsync();
        await Window.Labelled("Authorization header").FillAsync("Bearer new");
        await Expect(Window.Text("Enter again or remove")).ToHaveCountAsync(0);
        await Submit.ClickAsync();
        await Window.LeaveDialogAsync(Confirm);

        await Customers.SendAsync(id, "lesson-1");
        await Endpoint.CountAsync(1);
        var sent = Endpoint.All[0].Headers;
        Assert.Equal(("new-key", "Bearer new"), (sent["X-Api-Key"], sent["Authorization"]));
        Assert.False(sent.ContainsKey("X-Tenant"));
        Window.AssertQuiet();
    }

    [Fact]
    public async Task A_client_secret_and_a_certificate_can_be_replaced_for_a_new_host()
    {
        const string id = "returning-2";
        var old = TestCertificate.Create("former");
        await CancelAsync(
            id, new { callback_url = "https://a.invalid/", oauth = OAuth, client_certificate = old.Pem, client_key = old.Key });
        await OpenAsync(id);
        await Window.Labelled("Callback URL").FillAsync("https://b.invalid/hook");
        await Window.Labelled("OAuth client secret").FillAsync("new");
        await Window.SaysAsync("Enter again or remove: the client certificate");
        await Window.AssertAccessibleAsync();
        await Window.ShootAsync("reactivate-credentials", isWhole: false);

        var file = TestCertificate.Create("renewed").ToPkcs12("right");
        await Window.Labelled("Upload client certificate").SetInputFilesAsync(
            new FilePayload { Name = "client.pfx", MimeType = "application/octet-stream", Buffer = file });
        await Window.Labelled("File password").FillAsync("right");
        await Submit.ClickAsync();
        await Window.LeaveDialogAsync(Confirm);

        var view = await Customers.ViewAsync(id);
        Assert.Equal("Idle", view.GetProperty("phase").GetString());
        Assert.Equal("c", view.GetProperty("oauth").GetProperty("client_id").GetString());
        Assert.Contains("renewed", view.GetProperty("client_certificate").GetRawText(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_removed_customer_is_not_promised_their_settings()
    {
        const string id = "returning-3";
        await CancelAsync(id, new { callback_url = "https://a.invalid/hook" });
        (await Cluster.Nodes[0].Api.PostAsync($"/v1/subscriptions/{id}/remove", null)).EnsureSuccessStatusCode();

        await OpenAsync(id);

        await Window.SaysAsync("was removed");
        await Window.ShootAsync("reactivate-removed", isWhole: false);
        await Expect(Window.Text("secrets are kept")).ToHaveCountAsync(0);
        await Expect(Window.Labelled("Callback URL")).ToBeEmptyAsync();
        await Window.Labelled("Callback URL").FillAsync(Endpoint.UrlOf("well"));
        await Submit.ClickAsync();
        await Window.LeaveDialogAsync(Confirm);
        await Window.SaysAsync("Subscription reactivated");
        await Window.OpenTabAsync("Changes");
        await Expect(Window.Page.Locator("tbody td.main").First).ToHaveTextAsync("Reactivate");
    }

    private async Task CancelAsync(string id, object settings)
    {
        var api = Cluster.Nodes[0].Api;
        (await api.PutAsJsonAsync($"/v1/subscriptions/{id}", settings)).EnsureSuccessStatusCode();
        (await api.DeleteAsync($"/v1/subscriptions/{id}")).EnsureSuccessStatusCode();
    }

    private async Task OpenAsync(string id)
    {
        await Window.SignInAsync(DashboardCluster.Key);
        await Window.GoAsync($"/subscriptions/{id}");
        await Window.OpenDialogAsync("Reactivate");
    }
}
