using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.HtmlRendering.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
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
        var editor = new Editor((await working.ReadAsync(Callers.Staff(ApiRole.Operator), id)).Value!.View);
        editor.Form.Selection.InputOf("lesson.completed").Transformation = "user";
        await using var renderer = new StaticHtmlRenderer(shared.Node.Services, NullLoggerFactory.Instance);
        await renderer.Dispatcher.InvokeAsync(() => renderer.BeginRenderingComponent(editor, ParameterView.Empty));

        // A dialog stays open unless its save returns a result.
        Assert.Null(await SaveAsync(failingReads));

        Assert.Equal(CommandError.Unavailable, editor.Rejection?.Reason);
        Assert.False((await shared.Node.GetAsync($"/v1/subscriptions/{id}")).TryGetProperty("transformation", out _));
        Assert.Equal("user", (await SaveAsync(working))?.View.Transformation);
        Assert.Null(editor.Rejection);

        Task<SettingsSaved?> SaveAsync(SubscriptionOperations operations) =>
            renderer.Dispatcher.InvokeAsync(() => editor.SaveThroughAsync(operations));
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
