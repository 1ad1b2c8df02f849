using System.Runtime.CompilerServices;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Security;
using Webhook.Domain;
using Webhook.Domain.Commands;
using static Webhook.Tests.Operations.Callers;

namespace Webhook.Tests.Operations;

/// <summary>
/// Lists every operation, and whose session may run it. An open page calls operations directly, so no route protects them.
/// A new operation needs a row.
/// </summary>
[Trait("Category", "Gate")]
public sealed class OperationAccessTests : IAsyncLifetime
{
    private const string Contact = "contact@example.com";
    private const string Origin = "https://webhooks.example.com";

    /// <summary>Tests of the API cover these, which return no rejection of their own.</summary>
    private static readonly string[] Unlisted = ["DescribeSilentOutboxesAsync", "OptOutAsync", "ResolveAllAsync"];

    private readonly List<Row> _rows = [];
    private ScriptedEndpoint _endpoint = null!;
    private ApiNode _node = null!;

    public async Task InitializeAsync()
    {
        _endpoint = await ScriptedEndpoint.StartAsync();
        _node = await ApiNode.StartAsync();
    }

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        await _endpoint.DisposeAsync();
    }

    [Fact]
    public async Task Every_operation_admits_exactly_the_sessions_in_its_row()
    {
        AddRows();
        var faults = ListOperations().Except(Unlisted)
            .Where(name => !_rows.Exists(row => row.Code.Contains($".{name}(", StringComparison.Ordinal)))
            .Select(name => $"{name} has no row").ToList();

        foreach (var (number, row) in _rows.Index())
        {
            var admitted = await ListAdmittedAsync(row, $"customer-{number}");
            if (admitted != row.Sessions)
            {
                faults.Add($"{row.Code} admitted: {admitted}");
            }
        }

        Assert.True(faults.Count == 0, string.Join('\n', faults));
    }

    private void AddRows()
    {
        var subscriptions = Get<SubscriptionOperations>();
        var events = Get<EventOperations>();
        var customers = Get<CustomerOperations>();
        var cluster = Get<ClusterOperations>();
        var (since, until) = (DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow);
        var change = SettingsChange.None with { CallbackUrl = _endpoint.Url };
        var secrets = new Dictionary<string, string?>();

        Add("customer support helpdesk operator", (c, s) => subscriptions.ReadAsync(c, s.Id));
        Add("customer support helpdesk operator", (c, s) => subscriptions.ReadCurrentAsync(c, s));
        Add("customer support helpdesk operator", (c, s) => subscriptions.ListFailedAttemptsAsync(c, s, null, 1, default));
        Add("customer support helpdesk operator", (c, s) => events.ListAsync(c, s, new("all"), null, 1, default));
        Add("customer support helpdesk operator", (c, s) => events.GetAsync(c, s, "event-1", default));
        Add("customer support helpdesk operator", (c, s) => events.CountAsync(c, s, [since, until], default));
        Add("customer support helpdesk operator", (c, s) => events.CountMissedAsync(c, s, new(since, until), default));
        Add("customer support helpdesk operator", (c, s) => events.CompareAsync(c, s, default));
        Add("customer support helpdesk operator", (c, s) => events.ListRefusedAsync(c, s, 1, default));
        Add("customer support helpdesk operator", (c, s) => events.ListRecentAsync(c, s, default));
        Add("customer support helpdesk operator", (c, s) => events.ListParkedIdsAsync(c, s, default));
        Add("customer support helpdesk operator", (c, s) => events.ListReplaysAsync(c, s, default));
        Add("customer support helpdesk operator", (c, s) => events.OpenStatementAsync(c, s, since, until, default));

        Add("customer helpdesk application operator", (c, s) => subscriptions.ResumeAsync(c, s));
        Add("customer helpdesk application operator", (c, s) => subscriptions.TestAsync(c, s));
        Add("customer helpdesk operator", (c, s) => subscriptions.CheckAsync(c, s));
        Add("customer helpdesk operator", (c, s) => events.ReplayAsync(c, s, ["event-1"]));
        Add("customer helpdesk operator", (c, s) => events.ReplayParkedAsync(c, s));
        Add("customer helpdesk operator", (c, s) => events.ContinueReplayAsync(c, s, "5f3a9c1e"));
        Add("customer helpdesk operator", (c, s) => events.DismissReplayAsync(c, s, "5f3a9c1e"));
        Add("customer helpdesk operator", (c, s) => events.ReplayBetweenAsync(c, s, new(since, until)));
        Add("customer helpdesk operator", (c, s) => events.CountBetweenAsync(c, s, new(since, until), default));

        Add("customer application operator", (c, s) => subscriptions.PutAsync(c, s, change));
        Add("customer application operator", (c, s) => subscriptions.RotateSecretAsync(c, s));
        Add("customer application operator", (c, s) => subscriptions.BeginCustomerPauseAsync(c, s));
        Add("customer application operator", (c, s) => subscriptions.EndCustomerPauseAsync(c, s));
        Add("customer operator", (c, s) => customers.SendVerificationEmailAsync(c, s));
        Add("customer operator", (c, s) => customers.ConfirmContactAsync(c, s, default));

        Add("invited operator", (c, s) => subscriptions.AcceptInvitationAsync(c, s.Id, change));

        Add("support helpdesk operator", (c, _) => cluster.FindLearnerAsync(c, new(new(null, "1")), null, default));

        Add("application operator", (c, s) => subscriptions.PutAsync(c, s.Id, change));
        Add("application operator", (c, s) => subscriptions.PutAsync(c, s, change, onlyNew: true));
        Add("operator", (c, s) => subscriptions.PutAsync(c, s, change with { MaxInFlight = 2 }));
        Add("operator", (c, s) => subscriptions.PutAsync(c, s, change with { Pause = true }));
        Add("operator", (c, s) => subscriptions.PutAsync(c, s, change with { SigningSecret = new Secret("chosen") }));
        Add("operator", (c, s) => subscriptions.PutAsync(c, s, change with { EncryptedSecrets = secrets }));
        Add("operator", (c, s) => subscriptions.PutAsync(c, s, change with { KeepCredentials = true }));
        Add("operator", (c, s) => subscriptions.PutAsync(c, s.Id, change, discard: false));
        Add("operator", (c, _) => subscriptions.ExportWithSecretsAsync(c, "", default));
        Add("operator", (c, s) => subscriptions.PauseAsync(c, s));
        Add("application operator", (c, s) => subscriptions.CancelAsync(c, s));
        Add("operator", (c, s) => Get<RemovalOperation>().RunAsync(c, s));
        Add("operator", (c, s) => events.PreviewAsync(c, s.Id, "user", null, default));
        Add("operator", (c, s) => events.DropAsync(c, s.Id, "event-1", default));
        Add("operator", (c, s) => events.DropManyAsync(c, s.Id, ["event-1"], onlyIfParked: false, default));
        Add("operator", (c, s) => events.DropParkedAsync(c, s, null));
        Add("application operator", (c, s) => customers.CreateLinkAsync(c, s, TimeSpan.FromDays(1), Origin));
        Add("application operator", (c, s) => customers.InviteAsync(c, s.Id, TimeSpan.FromDays(1), Origin));
        Add("application operator", (c, s) => customers.RevokeLinksAsync(c, s.Id));
        Add("operator", (c, s) => customers.VerifyContactAsync(c, s, Contact, force: false));
        Add("operator", (c, s) => cluster.EraseLearnerAsync(c, new(null, "1"), s.Id, null, isDryRun: true, default));
        Add("operator", (c, s) => cluster.EraseLearnerAsync(c, new(null, "1"), s.Id, null, isDryRun: false, default));
        Add("operator", (c, _) => cluster.RemoveMemberAsync(c, Operation.Leave, "no member"));
        Add("operator", (c, _) => cluster.RemoveMemberAsync(c, Operation.Down, "no member"));
        Add("operator", (c, _) => cluster.RetireOutboxAsync(c, "lessons"));
        Add("operator", (c, _) => cluster.TestMailAsync(c, Contact, default));
        Add("operator", (c, s) => Get<RejectionOperations>().ResolveAsync(c, s, null, null));
        Add("operator", (c, s) => Get<OperationRunner>().RunAsync(
            c, Operation.Bulk, s, () => Task.FromResult(new Result<string>("done"))));
    }

    private void Add<T>(
        string sessions, Func<Caller, SubscriptionView, Task<Result<T>>> run,
        [CallerArgumentExpression(nameof(run))] string code = "")
        where T : class => _rows.Add(new Row(sessions, code, async (caller, view) => (await run(caller, view)).Rejection));

    private static IEnumerable<string> ListOperations() =>
        from type in typeof(Operation).Assembly.GetTypes()
        where type.Name.EndsWith("Operations", StringComparison.Ordinal)
        from method in type.GetMethods()
        where method.DeclaringType == type
        select method.Name;

    private async Task<string> ListAdmittedAsync(Row row, string id)
    {
        var settings = JsonSerializer.Serialize(new { callback_url = _endpoint.Url, contact_email = Contact });
        await _node.OkAsync(HttpMethod.Put, $"/v1/subscriptions/{id}", settings);
        var view = (await Get<SubscriptionOperations>().ReadAsync(Staff(ApiRole.Operator), id)).Value!.View;
        (string Name, Caller Caller)[] sessions =
        [
            ("anonymous", Anonymous),
            ("invited-elsewhere", Anonymous with { Invitation = new Invitation("other", "ops", 0) }),
            ("invited", Anonymous with { Invitation = new Invitation(id, "ops", 0) }),
            ("other-customer", CustomerOf(view with { Id = "other" })),
            ("former-customer", CustomerOf(view with { Generation = view.Generation - 1 })),
            ("customer", CustomerOf(view)),
            ("sender", Staff(ApiRole.Sender)),
            ("reader", Staff(ApiRole.Reader)),
            ("support", Staff(ApiRole.Support)),
            ("helpdesk", Staff(ApiRole.Helpdesk)),
            ("application", Staff(ApiRole.Application)),
            ("operator", Staff(ApiRole.Operator)),
        ];

        List<string> admitted = [];
        foreach (var (name, caller) in sessions)
        {
            var rejection = await row.RunAsync(caller, view);
            if (rejection != OperationRunner.NotAllowed && rejection != OperationRunner.NotVisible
                && rejection?.Reason != CommandError.Forbidden)
            {
                admitted.Add(name);
            }
        }

        return string.Join(' ', admitted);
    }

    private T Get<T>()
        where T : notnull => _node.Services.GetRequiredService<T>();

    private sealed record Row(string Sessions, string Code, Func<Caller, SubscriptionView, Task<CommandRejected?>> RunAsync);
}
