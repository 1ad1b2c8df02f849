using System.Collections.Concurrent;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Server.Circuits;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Dashboard;

namespace Webhook.Tests.Dashboard;

public sealed class OrderedCircuitHandlerTests(SharedNode shared) : IClassFixture<SharedNode>
{
    [Fact]
    public async Task Acknowledgement_does_not_overtake_a_click_that_is_waiting_for_a_render()
    {
        await using var scope = shared.Node.Services.CreateAsyncScope();
        var handler = scope.ServiceProvider.GetServices<CircuitHandler>().OfType<OrderedCircuitHandler>().Single();
        var dispatcher = Dispatcher.CreateDefault();
        await dispatcher.InvokeAsync(() => handler.OnCircuitOpenedAsync(null!, CancellationToken.None));
        var handled = new ConcurrentQueue<string>();
        var click = handler.CreateInboundActivityHandler(_ => dispatcher.InvokeAsync(() => handled.Enqueue("click")));
        var acknowledge = handler.CreateInboundActivityHandler(_ =>
        {
            handled.Enqueue("acknowledgement");
            return Task.CompletedTask;
        });

        await dispatcher.InvokeAsync(() =>
        {
            var messages = Task.CompletedTask;
            var connection = new Thread(() => messages = Task.WhenAll(click(null!), acknowledge(null!)));
            connection.Start();
            connection.Join();
            handled.Enqueue("render");
            return messages;
        });

        Assert.Equal(["render", "click", "acknowledgement"], handled);
    }
}
