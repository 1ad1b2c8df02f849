using Microsoft.AspNetCore.Components;
using Webhook.Cluster.Operations;
using Webhook.Domain.Commands;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>Base class for the dialogs that a <see cref="SelectionButton{TDialog}"/> opens.</summary>
public abstract class SelectionDialog : SettingsEditor
{
    private bool _isChecking;

    /// <summary>Unsaved input to restore after a page reload.</summary>
    [Parameter] public SelectionDraft? Draft { get; set; }

    /// <summary>The draft's key in <see cref="Drafts"/>.</summary>
    [Parameter, EditorRequired] public string DraftName { get; set; } = "";

    private protected SelectionForm Form { get; private set; } = null!;

    /// <summary>Null if the form has no expressions to show.</summary>
    private protected SelectionEditor? Editor { get; set; }

    protected override void OnInitialized()
    {
        Form = new SelectionForm(View.Selection);
        if (Draft is not null)
        {
            Form.Restore(Draft);
            Baseline = Draft.Baseline ?? Baseline;
        }
    }

    protected override Task OnAfterRenderAsync(bool firstRender)
    {
        var draft = Form.Draft with { Baseline = Baseline, Generation = View.Generation };
        return KeepDraftAsync(DraftName, Form is { HasEdits: true, NamesTypes: true } ? draft : null);
    }

    private protected override void OnConflict(SubscriptionView current) => Form.Rebase(current.Selection);

    private protected void ClearError() => Error = null;

    /// <summary>Describes why a field keeps the form from being saved.</summary>
    private protected virtual ChangeResult Describe(CommandRejected problem) => ChangeResult.From(problem);

    /// <summary>Asks about a complete form's consequences. Returns whether to save.</summary>
    private protected virtual Task<bool> ConfirmSaveAsync() => Task.FromResult(true);

    /// <summary>Returns null if nothing was saved. The form then says why, unless the user has declined.</summary>
    private protected async Task<SettingsSaved?> TrySaveFormAsync()
    {
        var edits = Form.Edits;
        if (!await CheckAsync() || !await ConfirmSaveAsync() || await TrySaveAsync(SettingsChange.None, edits) is not { } saved)
        {
            return null;
        }

        Form.Rebase(saved.View.Selection);
        return saved;
    }

    private async Task<bool> CheckAsync()
    {
        // Save stays enabled meanwhile, so that it keeps the focus.
        if (_isChecking)
        {
            return false;
        }

        _isChecking = true;
        try
        {
            var problem = Editor is null ? null : await Editor.FindProblemAsync();
            Error = problem is null ? null : Describe(problem);
            return problem is null;
        }
        catch (OperationCanceledException)
        {
            // The dialog has closed.
            return false;
        }
        finally
        {
            _isChecking = false;
        }
    }
}
