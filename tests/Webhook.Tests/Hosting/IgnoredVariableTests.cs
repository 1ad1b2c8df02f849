using Microsoft.Extensions.Configuration;
using Webhook.Cluster.Hosting.Options;

namespace Webhook.Tests.Hosting;

public sealed class IgnoredVariableTests
{
    private const string Proxy = "http://name:hunter2@proxy.example.com:3128";

    [Theory]
    [InlineData($"HTTPS_PROXY={Proxy}")]
    [InlineData($"https_proxy={Proxy}")]
    [InlineData($"HTTPS_PROXY={Proxy}", $"https_proxy={Proxy}", "Webhook:Delivery:Proxy=")]
    public void An_ignored_proxy_variable_gets_one_warning_without_its_value(params string[] settings)
    {
        var warning = Assert.Single(Warnings(settings));
        Assert.Matches("HTTPS_PROXY.*Webhook:Delivery:Proxy", warning);
        Assert.DoesNotMatch("hunter2|example", warning);
    }

    [Theory]
    [InlineData("ASPNETCORE_URLS", "http://0.0.0.0:80")]
    [InlineData("ASPNETCORE_HTTP_PORTS", "80")]
    public void An_ignored_listen_address_gets_a_warning_that_names_the_setting(string name, string value) =>
        Assert.Matches($"{name}.*Webhook:Http:Url", Assert.Single(Warnings([$"{name}={value}"])));

    [Theory]
    [InlineData("ASPNETCORE_HTTP_PORTS=")]
    [InlineData("HTTPS_PROXY=")]
    [InlineData($"HTTPS_PROXY={Proxy}", $"Webhook:Delivery:Proxy={Proxy}")]
    public void An_empty_variable_or_a_configured_proxy_gets_no_warning(params string[] settings) =>
        Assert.Empty(Warnings(settings));

    private static IReadOnlyList<string> Warnings(string[] settings)
    {
        var (_, errors, warnings) = OptionsReader.Read(new ConfigurationBuilder().AddCommandLine(settings).Build());
        Assert.Empty(errors);
        return warnings;
    }
}
