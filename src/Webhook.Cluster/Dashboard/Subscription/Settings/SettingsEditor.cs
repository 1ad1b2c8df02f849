using System.Text.Json;
using Microsoft.AspNetCore.Components;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Security;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>
/// Base class for dialogs that edit settings. A save that would undo a newer change stops until the user accepts that.
/// </summary>
public abstract class SettingsEditor : ChangeDialog
{
    private IReadOnlyList<SettingConflict> _accepted = [];
    private string? _savedDraft;

    /// <summary>Cancelled once the dialog has a result. On a slow connection, it is disposed only later.</summary>
    [Parameter] public CancellationToken Closed { get; set; }

    /// <summary>The settings that the form started from.</summary>
    private protected SettingsBaseline Baseline
    {
        get => field ??= SettingsBaseline.From(View);
        set;
    }

    /// <summary>Why the latest save stopped; empty if it did not.</summary>
    private protected IReadOnlyList<SettingConflict> Conflicts { get; private set; } = [];

    [Inject] private Drafts Drafts { get; set; } = null!;

    private protected abstract Task SaveAsync();

    /// <summary>Accepts the conflicts that the warning lists. Any other conflict stops the save again.</summary>
    private protected Task SaveAnywayAsync()
    {
        _accepted = Conflicts;
        return SaveAsync();
    }

    /// <summary>Returns null if the user has declined, or the save has ended with <see cref="Conflicts"/> or an error.</summary>
    /// <param name="change">The edited settings.</param>
    /// <param name="edits">Replaces the event types and expressions of <paramref name="change"/>.</param>
    private protected async Task<SettingsSaved?> TrySaveAsync(SettingsChange change, SelectionEdits? edits = null)
    {
        if (change.ContactEmail.IsGiven && !await ConfirmLossOfAccessAsync(change.ContactEmail.Value))
        {
            return null;
        }

        if (await RunAsync(Operations.ReadAsync(Caller, View.Id)) is not { Value.View: { } current })
        {
            return null;
        }

        change = edits?.ApplyTo(change, current.Selection) ?? change;
        // Otherwise the save is rejected anyway.
        var isSameSubscription = current.Generation == View.Generation && current.Phase != Phase.Cancelled;
        var conflicts = isSameSubscription ? Baseline.FindConflicts(current, change) : [];
        if (conflicts.Except(_accepted).Any())
        {
            // Replacing a warning with an equal one would drop a click on its button.
            if (!conflicts.SequenceEqual(Conflicts))
            {
                Conflicts = conflicts;
            }

            Baseline = Baseline.MarkChanges(current);
            OnConflict(current);
            return null;
        }

        Conflicts = [];
        var saved = isSameSubscription && change == SettingsChange.None
            ? new SettingsSaved(Created: false, current, Verification: null)
            : (await RunAsync(Operations.PutAsync(Caller, View, change))).Value;
        if (saved is not null)
        {
            Baseline = SettingsBaseline.From(saved.View);
            _accepted = [];
        }

        return saved;
    }

    /// <summary>Call this after each render. Stores the draft if it has changed, or deletes it if it has become null.</summary>
    private protected Task KeepDraftAsync<T>(string name, T? draft)
        where T : class
    {
        var text = JsonSerializer.Serialize(draft);
        var hasChanged = _savedDraft is not null && text != _savedDraft;
        _savedDraft = text;
        // A closed dialog's draft has been deleted, and a late render must not write it again.
        if (!hasChanged || Closed.IsCancellationRequested)
        {
            return Task.CompletedTask;
        }

        return draft is null ? Drafts.DeleteAsync(name) : Drafts.SaveAsync(name, draft);
    }

    /// <summary>Lets a form show the current values of the settings that the user has not edited.</summary>
    private protected virtual void OnConflict(SubscriptionView current)
    {
    }

    /// <summary>Asks a customer who came by an emailed link, which ends with its address. Returns whether to save.</summary>
    private async Task<bool> ConfirmLossOfAccessAsync(string? typed)
    {
        var address = InvisibleCharacters.Trim(typed ?? "");
        var next = View with { ContactEmail = address.Length == 0 ? null : address };
        if (!CustomerSession.WouldEnd(await Caller.GetUserAsync(), next))
        {
            return true;
        }

        var effect = address.Length == 0
            ? "Removing the address ends this session, and the links in our emails stop working."
            : "Changing the address ends this session, and you cannot verify the new address without a portal link.";
        return await ConfirmAsync(
            "Save and lose access?",
            $"You opened this portal from an email to {View.ContactEmail}. {effect} To keep your access, ask your administrator "
                + "for a portal link, and make the change from there.",
            "Save and sign out", "Keep editing");
    }
}
