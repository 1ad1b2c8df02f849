using Webhook.Domain.Commands;

namespace Webhook.Domain;

/// <summary>Finds the settings that a reactivation drops, but that the same request would keep in an update.</summary>
internal static class DroppedSettings
{
    /// <summary>Returns null unless <paramref name="current"/> is cancelled and the change drops a setting.</summary>
    public static string? WarningFor(SubscriptionView? current, SettingsChange change) =>
        Find(current, change) is { Count: > 0 } names
            ? $"Reactivating drops the earlier settings that were not given again: {string.Join(", ", names)}. "
                + "Events are delivered without these settings until you set them again."
            : null;

    /// <summary>Returns the settings' names in the API.</summary>
    public static List<string> Find(SubscriptionView? current, SettingsChange change)
    {
        if (current is not { Phase: Phase.Cancelled })
        {
            return [];
        }

        var omitted = SettingsTable.All.Where(setting => IsSet(setting, current) && !IsCovered(setting, change));
        return [.. omitted.Select(setting => setting.Name), .. OmittedHeaders(current, change), .. OmittedOAuth(current, change)];
    }

    /// <summary>A secret that is not set is shown as false, and the default concurrency is 1.</summary>
    private static bool IsSet(SettingField setting, SubscriptionView view) => setting.Shown(view) is not (null or false or 1);

    /// <summary>Whether the change sets or removes the setting, by itself or through another setting.</summary>
    private static bool IsCovered(SettingField setting, SettingsChange change) => setting.IsGivenIn(change) || setting.Name switch
    {
        "authorization" => change.OAuth.Value is not null,
        "oauth" => change.Authorization.Value is not null,
        TlsSettingsRules.KeyField => change.ClientCertificate.IsGiven,
        _ => false,
    };

    private static IEnumerable<string> OmittedHeaders(SubscriptionView current, SettingsChange change)
    {
        if (change.Headers.Value is not { } given || current.HeadersSet is not { } stored)
        {
            return [];
        }

        return stored.Except(given.Names, StringComparer.OrdinalIgnoreCase).Select(name => $"headers.{name}");
    }

    private static IEnumerable<string> OmittedOAuth(SubscriptionView current, SettingsChange change)
    {
        if (current.OAuth?.Scope is not null && change.OAuth.Value is { Scope.IsGiven: false })
        {
            yield return "oauth.scope";
        }

        if (current.OAuth?.Audience is not null && change.OAuth.Value is { Audience.IsGiven: false })
        {
            yield return "oauth.audience";
        }
    }
}
