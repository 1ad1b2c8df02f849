using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Web;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Webhook.Cluster.Dashboard;

namespace Webhook.Tests.Dashboard;

public sealed class PollingPageTests
{
    [Fact]
    public async Task A_page_that_has_not_loaded_retries_although_live_updates_are_off()
    {
        var live = new LiveUpdates(TimeProvider.System);
        live.Switch(isOn: false);
        var loaded = new TaskCompletionSource();
        await using var services = new ServiceCollection()
            .AddLogging().AddSingleton(TimeProvider.System).AddSingleton(live).AddSingleton(loaded).BuildServiceProvider();
        await using var renderer = new HtmlRenderer(services, NullLoggerFactory.Instance);

        await renderer.Dispatcher.InvokeAsync(renderer.RenderComponentAsync<UnreliablePage>);

        await Eventually.TrueAsync(() => loaded.Task.IsCompleted, "the third read has loaded the page");
    }

    public sealed class UnreliablePage : PollingPage
    {
        private int _reads;

        [Inject]
        public TaskCompletionSource Loaded { get; set; } = null!;

        protected override TimeSpan Period => TimeSpan.FromMilliseconds(10);

        protected override Task<Action> ReadAsync(CancellationToken cancellation) =>
            ++_reads < 3 ? throw new TimeoutException() : Task.FromResult<Action>(() => Loaded.TrySetResult());
    }
}
