using Webhook.Domain.Commands;

namespace Webhook.Domain;

// compat: 0.7
/// <summary>
/// The settings that 0.7.0 would silently ignore. Records and messages that contain one get a manifest that 0.7.0 cannot read,
/// and none can be set while an older node is a member.
/// </summary>
public static class SettingsAddedIn080
{
    public static readonly Version Version = new(0, 8, 0);

    public static bool AreUsedBy(SubscriptionSettings? settings) => settings is { Filter: not null } or { Tls: not null };

    /// <summary>The API name of the first such setting that the change sets; null if none. Removals do not count.</summary>
    public static string? FirstSetBy(SettingsChange change) =>
        !string.IsNullOrWhiteSpace(change.Filter.Value) ? "filter"
        : change.ClientCertificate.Value is not null ? TlsSettingsRules.CertificateField
        : change.ClientKey.Value is not null ? TlsSettingsRules.KeyField
        : change.TrustedCa.Value is not null ? TlsSettingsRules.TrustedCaField
        : null;

    /// <summary>Rejects the change if it sets such a setting while <paramref name="hasOlderMember"/> returns true.</summary>
    public static CommandRejected? Check(SettingsChange change, Func<bool> hasOlderMember) =>
        FirstSetBy(change) is { } field && hasOlderMember()
            ? new CommandRejected(
                CommandError.Invalid, field,
                $"This setting needs version {Version} or later on every node. Retry when the upgrade is complete.")
            : null;
}
