using System.Text.Json;
using Webhook.Cli.Transfer;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;
using static Webhook.Domain.AuditNames;

namespace Webhook.Cli.Recovery;

/// <summary>An audit log entry, as the API returns it.</summary>
internal sealed record AuditChange(
    DateTimeOffset At, string By, string Change, string? Subscription, string? Detail, string? Discarded)
{
    /// <summary>The key name that marks a recovery's own entries.</summary>
    public const string RecoveryName = "database-recover";

    /// <summary>An opt-out's detail is the hash of the email address.</summary>
    private const int HashLength = 32;

    public bool IsByRecovery => By == RecoveryName;

    public bool StartsOrEnds => Change is Create or Cancel or Remove or RemoveCustomer;

    public bool ChangesSettings => StartsOrEnds || Change is ChangeSettings or RotateSecret;

    /// <summary>The names of the settings that the change may have set.</summary>
    public IEnumerable<string> Fields => Change switch
    {
        ChangeSettings when Detail is not null => SettingsChange.ParseGiven(Detail),
        ChangeSettings or Create => SettingsTable.All.Select(setting => setting.Name),
        RotateSecret => ["secret"],
        _ => [],
    };

    /// <summary>Whether this change leaves nothing of an earlier change to the same subscription.</summary>
    public bool Replaces(AuditChange earlier) => At > earlier.At && earlier.Change switch
    {
        _ when Change is Create or Cancel => true,
        Pause or Resume => Change is Pause or Resume,
        CustomerPause or CustomerResume => Change is CustomerPause or CustomerResume,
        ChangeSettings or RotateSecret => ChangesSettings && !earlier.Fields.Except(Fields).Any(),
        _ => false,
    };

    /// <summary>Subscription ids are validated, because they end up in paths and in SQL.</summary>
    /// <exception cref="JsonException">An entry is malformed.</exception>
    public static List<AuditChange> FromPage(JsonElement page) =>
    [
        .. page.GetProperty("changes").EnumerateArray().Select(entry =>
            entry.Deserialize<AuditChange>(ImportCommand.Json) is { Change: not null, At.Ticks: > 0 } change
            && (change.Subscription is null || Ids.CheckAnySubscriptionId(change.Subscription) is null)
            && (change.Change != OptOut || change.Detail is { Length: HashLength })
                ? change
                : throw new JsonException()),
    ];
}

