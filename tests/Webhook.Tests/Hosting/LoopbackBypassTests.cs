using System.Net;
using Webhook.Cluster.Hosting;

namespace Webhook.Tests.Hosting;

public sealed class LoopbackBypassTests
{
    [Theory]
    [InlineData("http://127.0.0.1:8080/", true)]
    [InlineData("http://localhost:8080/", true)]
    [InlineData("https://[::1]/", true)]
    [InlineData("https://webhooks.example.com/", false)]
    public void Loopback_requests_bypass_the_environment_proxy(string url, bool isDirect)
    {
        var proxy = new LoopbackBypass(new WebProxy("http://proxy.example.com:3128"));
        Assert.Equal((isDirect, isDirect ? null : "proxy.example.com"), (proxy.IsBypassed(new Uri(url)), proxy.GetProxy(new Uri(url))?.Host));
    }
}
