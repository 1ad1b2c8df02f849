using System.Text.Json.Nodes;
using Webhook.Cli.Recovery;
using Webhook.Cli.Transfer;

namespace Webhook.Tests.Cli.Recovery;

public sealed class RestoreDecisionTests
{
    [Theory]
    [InlineData("contact_email", 0)]
    [InlineData("authorization", 1)]
    public void A_skipped_setting_pauses_a_subscription_unless_it_is_the_contact(string field, int reasons)
    {
        var row = new ImportRow(Line: 1, new JsonObject { ["id"] = "customer-1", ["callback_url"] = "https://example.com" })
        {
            Skipped = [new SkippedValue(field, "Invalid.", NeedsPause: false)],
        };
        var plan = new ImportPlan(row, current: null, isSameCustomer: false, undecryptable: []);

        var decision = new RestoreDecision(null, [], true, false, false, MayHaveNewSecrets: false);

        Assert.Equal(reasons, decision.FindReasons(plan).Count());
        Assert.Contains(field, plan.Warning, StringComparison.Ordinal);
    }
}
