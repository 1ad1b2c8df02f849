using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Security;
using Webhook.Cluster.Security.Encryption;
using Webhook.Domain;
using Webhook.Domain.Commands;
using static Webhook.Tests.Operations.Callers;

namespace Webhook.Tests.Operations;

/// <summary>After a failover, the log is the only record of which settings must be saved again.</summary>
public sealed class SavedSettingsLogTests : IClassFixture<SharedNode>, IDisposable
{
    private const string Planted = "hunter2";

    private static readonly SettingsChange UrlAndCredential = SettingsChange.None with
    {
        CallbackUrl = $"https://example.com/{Planted}",
        Authorization = new Secret($"Bearer {Planted}"),
    };

    private readonly string _id = $"logged-{Guid.NewGuid():N}";
    private readonly LogLines _log = new();
    private readonly LoggerFactory _logging;
    private readonly IServiceProvider _services;
    private readonly OperationRunner _runner;
    private readonly SubscriptionOperations _operations;

    public SavedSettingsLogTests(SharedNode shared)
    {
        _logging = new LoggerFactory([_log]);
        _services = shared.Node.Services;
        _runner = ActivatorUtilities.CreateInstance<OperationRunner>(_services, _logging);
        _operations = ActivatorUtilities.CreateInstance<SubscriptionOperations>(_services, _runner);
    }

    private static Caller ApiKey => Staff(ApiRole.Operator) with { Via = Via.Api };

    private List<string> Lines => [.. _log.Where(line => line.StartsWith($"Settings of {_id}", StringComparison.Ordinal))];

    public void Dispose()
    {
        _logging.Dispose();
        _log.Dispose();
    }

    [Fact]
    public async Task Every_way_of_saving_settings_logs_their_names_and_no_value()
    {
        var invited = Anonymous with { Invitation = new Invitation(_id, "sales", 0) };

        var view = (await _operations.AcceptInvitationAsync(invited, _id, UrlAndCredential)).Value!.View;
        await _operations.PutAsync(CustomerOf(view), view, UrlAndCredential);
        await _operations.PutAsync(Staff(ApiRole.Operator), _id, SettingsChange.None with { Filter = $"user.id == '{Planted}'" });
        await _operations.RotateSecretAsync(ApiKey, _id);
        await _operations.CancelAsync(ApiKey, _id);
        await _operations.PutAsync(ApiKey, _id, UrlAndCredential);

        Assert.Collection(
            Lines,
            line => Assert.Matches(@"\(callback_url, authorization\).*invitation issued by sales.*done", line),
            line => Assert.Matches(@"\(callback_url, authorization\).*link issued by ops.*done", line),
            line => Assert.Matches(@"\(filter\).*staff", line),
            line => Assert.Matches(@"\(secret\).*staff", line),
            line => Assert.Matches(@"\(callback_url, authorization\).*staff", line));
        Assert.DoesNotContain(_log, line => line.Contains(Planted, StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_imported_secret_is_logged_under_the_name_of_its_setting()
    {
        var encrypted = _services.GetRequiredService<SecretVault>().Export(new Secret(Planted), _id, "headers.X-Api-Key");
        var imported = SettingsChange.None with
        {
            CallbackUrl = "https://example.com/hook",
            EncryptedSecrets = new Dictionary<string, string?> { ["headers.X-Api-Key"] = encrypted },
        };

        await _operations.PutAsync(ApiKey, _id, imported);

        Assert.Contains("(callback_url, headers)", Assert.Single(Lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_change_that_may_have_been_saved_is_logged_and_a_rejected_change_is_not()
    {
        await _operations.PutAsync(Staff(ApiRole.Reader), _id, UrlAndCredential);
        await _operations.PutAsync(ApiKey, _id, SettingsChange.None with { CallbackUrl = "not a URL" });
        await _runner.RunAsync(
            ApiKey, Operation.RotateSecret, _id,
            () => Task.FromResult<Result<string>>(new CommandRejected(CommandError.Unavailable, null, "No reply.")));

        Assert.Matches(@"\(secret\).*unknown", Assert.Single(Lines));
    }
}
