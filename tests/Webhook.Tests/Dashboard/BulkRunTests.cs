using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Dashboard.Subscriptions;
using Webhook.Cluster.Subscriptions.Listing;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Dashboard;

public sealed class BulkRunTests(SharedNode shared) : IClassFixture<SharedNode>
{
    [Fact]
    public async Task Errors_can_be_read_while_workers_add_more()
    {
        const int subscriptions = 10;
        const int rounds = 100;
        var filter = new SubscriptionListFilter(Text: $"bulk-{Guid.NewGuid():N}");
        var search = shared.Node.Services.GetRequiredService<SubscriptionListSearch>();
        await Task.WhenAll(
            Enumerable.Range(0, subscriptions).Select(i => shared.Node.CreateAsync($"{filter.Text}-{i}", "https://example.com")));
        await Eventually.TrueAsync(async () => await search.CountAsync(filter, default) == subscriptions, "all are listed");
        var run = new BulkRun(search, _ => Task.FromResult<CommandRejected?>(
            new CommandRejected(CommandError.Conflict, null, $"Error {Guid.NewGuid()}")));

        var working = Task.Run(async () =>
        {
            for (var round = 0; round < rounds; round++)
            {
                await run.RunAsync(filter, default);
            }
        });
        while (!working.IsCompleted)
        {
            Assert.All(run.ListErrors(maxIds: 1), error => Assert.NotNull(error.Error));
        }

        await working;
        Assert.Equal(subscriptions * rounds, run.Rejected);
    }
}
