using MudBlazor;
using Webhook.Cluster.Dashboard.Layout;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>Asks for confirmation before parked events are discarded.</summary>
internal static class DiscardPrompt
{
    public static async Task<bool> ConfirmAsync(IDialogService dialogs, int count) =>
        await dialogs.ShowMessageBoxAsync(
            $"Discard {DisplayText.Format(count, "parked event")}?",
            "Discarded events are never delivered, and their payloads are deleted. This cannot be undone.",
            yesText: "Discard permanently", cancelText: "Cancel",
            options: new DialogOptions { MaxWidth = MaxWidth.ExtraSmall }) == true;
}
