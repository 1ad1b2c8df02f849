using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Security;
using Webhook.Domain.Commands;
using static Webhook.Tests.Operations.Callers;

namespace Webhook.Tests.Operations;

public sealed class CallbackHostLogTests(SharedNode shared) : IClassFixture<SharedNode>
{
    [Fact]
    public async Task Each_saved_callback_URL_logs_its_host_and_who_set_it_but_no_path()
    {
        var id = $"logged-{Guid.NewGuid():N}";
        var invited = Anonymous with { Invitation = new Invitation(id, "sales", 0) };
        using var lines = new LogLines();
        using var logging = new LoggerFactory([lines]);
        var runner = ActivatorUtilities.CreateInstance<OperationRunner>(shared.Node.Services, logging);
        var operations = ActivatorUtilities.CreateInstance<SubscriptionOperations>(shared.Node.Services, runner);

        var view = (await operations.AcceptInvitationAsync(invited, id, UrlOn("first"))).Value!.View;
        await operations.PutAsync(CustomerOf(view), view, UrlOn("second"));
        await operations.PutAsync(Staff(ApiRole.Operator), id, UrlOn("third"));
        await operations.PutAsync(Staff(ApiRole.Reader), id, UrlOn("forbidden"));
        await operations.PutAsync(Staff(ApiRole.Operator), id, SettingsChange.None with { Filter = "user.id" });

        Assert.Collection(
            lines.Where(line => line.Contains("host", StringComparison.Ordinal)),
            line => Assert.Matches($"{id}.* first.example.com .*invitation issued by sales", line),
            line => Assert.Matches($"{id}.* second.example.com .*link issued by ops", line),
            line => Assert.Matches($"{id}.* third.example.com .*staff", line));
        Assert.DoesNotContain(lines, line => line.Contains("hunter2", StringComparison.Ordinal));
    }

    private static SettingsChange UrlOn(string host) =>
        SettingsChange.None with { CallbackUrl = $"https://{host}.example.com/hunter2?key=hunter2" };
}
