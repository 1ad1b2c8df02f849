using Webhook.Cluster.Dashboard;

namespace Webhook.Tests.Dashboard;

public sealed class CancellableComponentTests
{
    [Fact]
    public void A_request_is_cancelled_by_the_next_one_and_by_leaving_the_page()
    {
        var page = new SearchPage();
        var first = page.Search();
        var second = page.Search();
        Assert.True(first.IsCancellationRequested);
        Assert.False(second.IsCancellationRequested);

        page.Dispose();

        Assert.True(second.IsCancellationRequested);
        Assert.True(page.Search().IsCancellationRequested);
    }

    private sealed class SearchPage : CancellableComponent
    {
        public CancellationToken Search() => StartRequest();
    }
}
