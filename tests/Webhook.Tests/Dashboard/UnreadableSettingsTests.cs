using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Dashboard.Subscription;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Security;
using Webhook.Domain.Commands;
using Webhook.Tests.Operations;

namespace Webhook.Tests.Dashboard;

public sealed class UnreadableSettingsTests(SharedNode shared) : IClassFixture<SharedNode>
{
    [Fact]
    public async Task A_form_shows_the_error_and_keeps_its_edits_if_the_read_before_a_save_is_rejected()
    {
        const string id = "unreadable-settings";
        await shared.Node.CreateAsync(id, "https://example.com/hook");
        var working = shared.Node.Services.GetRequiredService<SubscriptionOperations>();
        var failingReads = ActivatorUtilities.CreateInstance<SubscriptionOperations>(
            shared.Node.Services, UnansweredClient.Create<GetSubscription>(shared.Node));
        using var editor = new Editor((await working.ReadAsync(Callers.Staff(ApiRole.Operator), id)).Value!.View);
        editor.Form.Transformation = "user";

        // A dialog stays open unless its save returns a result.
        Assert.Null(await editor.SaveThroughAsync(failingReads));

        Assert.Equal(CommandError.Unavailable, editor.Rejection?.Reason);
        Assert.False((await shared.Node.GetAsync($"/v1/subscriptions/{id}")).TryGetProperty("transformation", out _));
        Assert.Equal("user", (await editor.SaveThroughAsync(working))?.View.Transformation);
        Assert.Null(editor.Rejection);
    }

    /// <summary>The settings dialog without its markup.</summary>
    private sealed class Editor : SettingsEditor
    {
        public Editor(SubscriptionView view)
        {
            View = view;
            Caller = Callers.Staff(ApiRole.Operator);
            Form = new SettingsForm(view);
        }

        public SettingsForm Form { get; }

        public CommandRejected? Rejection => Error?.Rejection;

        public Task<SettingsSaved?> SaveThroughAsync(SubscriptionOperations operations)
        {
            Operations = operations;
            return TrySaveAsync(Form.Change);
        }

        private protected override Task SaveAsync() => TrySaveAsync(Form.Change);
    }
}
