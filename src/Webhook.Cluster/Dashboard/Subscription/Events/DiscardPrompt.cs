using MudBlazor;
using Webhook.Cluster.Dashboard.Layout;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>Asks for confirmation before queued or parked events are discarded.</summary>
internal static class DiscardPrompt
{
    public static Task<bool> ConfirmAsync(IDialogService dialogs, int count) => ConfirmationDialog.AskAsync(
        dialogs, $"Discard {DisplayText.Format(count, "parked event")}?",
        "Discarded events are never delivered, and their payloads are deleted. This cannot be undone.", "Discard permanently");

    public static Task<bool> ConfirmQueuedAsync(IDialogService dialogs, int count) => ConfirmationDialog.AskAsync(
        dialogs, $"Discard {DisplayText.Format(count, "queued event")}?",
        "Discarded events are not delivered, unless an attempt has already started, and their payloads are deleted. This cannot "
            + "be undone.",
        "Discard permanently");
}
