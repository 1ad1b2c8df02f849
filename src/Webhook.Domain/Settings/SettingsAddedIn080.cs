using Webhook.Domain.Commands;

namespace Webhook.Domain;

// compat: 0.7
/// <summary>
/// The settings that 0.7.0 would silently ignore. Records and messages that contain one get a manifest that 0.7.0 cannot read,
/// and none can be set while an older node is a member.
/// </summary>
public static class SettingsAddedIn080
{
    public static bool AreUsedBy(SubscriptionSettings? settings) => SettingsTable.UsesAddedIn(SettingsTable.V080, settings);

    public static CommandRejected? Check(SettingsChange change, Func<bool> hasOlderMember) =>
        SettingsTable.CheckMembers(change, _ => hasOlderMember());
}
