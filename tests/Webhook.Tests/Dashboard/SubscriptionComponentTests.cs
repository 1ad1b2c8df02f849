using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Web;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using MudBlazor;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Dashboard;
using Webhook.Cluster.Dashboard.Subscription;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Security;
using Webhook.Domain.Commands;
using Webhook.Tests.Operations;

namespace Webhook.Tests.Dashboard;

public sealed class SubscriptionComponentTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private readonly ApiNode _node = shared.Node;
    private readonly FakeTab _tab = new();

    [Fact]
    public async Task A_failed_read_is_reported_instead_of_opening_a_dialog_with_old_values()
    {
        await ClickAsync(UnansweredClient.Create<GetSubscription>(_node));

        Assert.False(_tab.HasDialog);
        Assert.Equal(Severity.Error, _tab.Result?.Severity);
        Assert.Contains("Could not load", _tab.Result?.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("subscriptions/shown?tab=attempts", true)]
    [InlineData("subscriptions/other", false)]
    public async Task A_dialog_opens_after_a_slow_read_only_if_the_user_is_still_on_its_page(string url, bool opens)
    {
        await ClickAsync(OvertakenClient.Create<GetSubscription>(_node, () => Task.Run(() => _tab.NavigateTo(url))));

        Assert.Equal(opens, _tab.HasDialog);
        Assert.Null(_tab.Result);
    }

    private async Task ClickAsync(SubscriptionClient client)
    {
        var id = $"shown-{Guid.NewGuid():N}";
        await _node.CreateAsync(id, "https://example.com/hook");
        var view = await _node.Services.GetRequiredService<SubscriptionClient>().AskAsync(new GetSubscription(id), default);
        await using var services = new ServiceCollection()
            .AddSingleton(Callers.Staff(ApiRole.Operator))
            .AddSingleton(ActivatorUtilities.CreateInstance<SubscriptionOperations>(_node.Services, client))
            .AddSingleton(_node.Services.GetRequiredService<EventOperations>())
            .AddSingleton(_node.Services.GetRequiredService<CustomerOperations>())
            .AddSingleton<IDialogService, DialogService>()
            .AddSingleton(new LiveUpdates(TimeProvider.System))
            .AddSingleton(new PageActions())
            .AddSingleton<NavigationManager>(_tab)
            .AddLogging()
            .BuildServiceProvider();
        await using var renderer = new HtmlRenderer(services, NullLoggerFactory.Instance);
        var parameters = ParameterView.FromDictionary(new Dictionary<string, object?> { [nameof(Button.View)] = view.Value });
        await renderer.Dispatcher.InvokeAsync(() => renderer.RenderComponentAsync<Button>(parameters));
    }

    /// <summary>Acts as if it were clicked when it is first rendered.</summary>
    public sealed class Button : SubscriptionComponent
    {
        [Inject]
        public NavigationManager Navigation { get; set; } = null!;

        protected override async Task OnInitializedAsync()
        {
            var tab = (FakeTab)Navigation;
            tab.HasDialog = await ReadCurrentAsync(result => Task.FromResult(tab.Result = result)) is not null;
        }
    }

    private sealed class FakeTab : NavigationManager
    {
        public FakeTab() => Initialize("http://localhost/", "http://localhost/subscriptions/shown");

        public bool HasDialog { get; set; }

        public ChangeResult? Result { get; set; }

        protected override void NavigateToCore(string uri, NavigationOptions options) => Uri = BaseUri + uri;
    }
}
