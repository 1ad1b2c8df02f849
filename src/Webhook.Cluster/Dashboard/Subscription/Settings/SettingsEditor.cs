using Webhook.Cluster.Operations;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>
/// Base class for dialogs that edit settings. A save that would undo another user's change stops once, to say so.
/// </summary>
public abstract class SettingsEditor : ChangeDialog
{
    /// <summary>The settings that the user has seen.</summary>
    private protected SettingsBaseline Baseline
    {
        get => field ??= SettingsBaseline.From(View);
        set;
    }

    /// <summary>Why the latest save stopped; empty if it did not.</summary>
    private protected IReadOnlyList<SettingConflict> Conflicts { get; set; } = [];

    /// <summary>Returns null if the save has ended with <see cref="Conflicts"/> or an error.</summary>
    private protected async Task<SettingsSaved?> TrySaveAsync(SettingsChange change)
    {
        Conflicts = [];
        if (await RunAsync(Operations.ReadAsync(Caller, View.Id)) is not { Value.View: { } current })
        {
            return null;
        }

        // Otherwise the save is rejected anyway.
        if (current.Generation == View.Generation && current.Phase != Phase.Cancelled)
        {
            Conflicts = Baseline.FindConflicts(current, change);
        }

        if (Conflicts.Count > 0)
        {
            Baseline = SettingsBaseline.From(current);
            OnConflict(current);
            return null;
        }

        var saved = (await RunAsync(Operations.PutAsync(Caller, View, change))).Value;
        if (saved is not null)
        {
            Baseline = SettingsBaseline.From(saved.View);
        }

        return saved;
    }

    /// <summary>Lets a form show the current values of the settings that the user has not edited.</summary>
    private protected virtual void OnConflict(SubscriptionView current)
    {
    }
}
