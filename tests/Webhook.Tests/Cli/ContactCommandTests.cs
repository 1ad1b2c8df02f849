namespace Webhook.Tests.Cli;

public sealed class ContactCommandTests(SharedNode shared) : IClassFixture<SharedNode>
{
    [Fact]
    public async Task An_operator_marks_the_contact_address_as_verified()
    {
        await shared.Node.OkAsync(
            HttpMethod.Put,
            "/v1/subscriptions/imported-1",
            """{"callback_url":"https://example.com/hook","contact_email":"ann@example.com"}""");
        Assert.Equal(1, (await RunAsync("verify-contact", "imported-1", "bob@example.com")).Code);
        Assert.Matches("status +unverified", (await RunAsync("contact", "imported-1")).Output);
        Assert.Matches("status +verified", (await RunAsync("verify-contact", "imported-1", "ann@example.com")).Output);

        Task<(int Code, string Output, string Error)> RunAsync(params string[] arguments) =>
            CommandRunner.RunAsync(["subscription", .. arguments, "--url", shared.Node.Http.BaseAddress!.ToString()]);
    }
}
