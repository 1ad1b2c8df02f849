using Microsoft.Extensions.Configuration;
using Webhook.Cluster.Hosting.Options;

namespace Webhook.Tests.Hosting;

public sealed class SettingArgumentsTests
{
    [Theory]
    [InlineData("--Webhook:Delivery:Interval=5m")]
    [InlineData("--Webhook:Delivery:Interval", "5m")]
    [InlineData("--Logging:LogLevel:Default=Debug", "--Webhook:Http:Url=http://127.0.0.1:0")]
    public void Supported_argument_forms_are_accepted(params string[] args) => Assert.Empty(SettingArguments.Validate(args));

    [Theory]
    [InlineData("--Webhook:Delivery:AllowHttp has no value", "--Webhook:Delivery:AllowHttp")]
    [InlineData("--Webhook:Delivery:AllowHttp has no value", "--Webhook:Delivery:AllowHttp", "--Webhook:Http:Url=http://secret")]
    [InlineData("Argument 2 is not a setting", "--Webhook:Delivery:Interval=5m", "secret")]
    [InlineData("Argument 2 is not a setting", "--Webhook:Delivery:Interval=5m", "Webhook:ApiKeys:0:Key=secret")]
    [InlineData("--Webhok:ApiKeys:0:Key is unknown. Use --Webhook:ApiKeys:0:Key=", "--Webhok:ApiKeys:0:Key=secret")]
    public void Ignored_argument_is_reported_without_its_value(string fault, params string[] args)
    {
        var told = Assert.Single(SettingArguments.Validate(args));
        Assert.StartsWith(fault, told, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", told, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--akka:remote:dot-netty:tcp:port=4054")]
    [InlineData("--Akka:cluster:sharding:number-of-shards=10")]
    public void Akka_setting_is_reported_as_ignored_and_does_not_stop_the_node(string argument)
    {
        var (_, errors, warnings) = OptionsReader.Read(new ConfigurationBuilder().AddCommandLine([argument]).Build());

        Assert.Empty(SettingArguments.Validate([argument]).Concat(errors));
        Assert.Matches("^akka .*ignored", Assert.Single(warnings));
    }

    [Theory]
    [InlineData("Webhook_Delivery_Retries", "Webhook__Delivery__Retries")]
    [InlineData("WEBHOOK_DELIVERY__RETRIES", "WEBHOOK__DELIVERY__RETRIES")]
    [InlineData("Webhook_ApiKeys_0_Key", "Webhook__ApiKeys__0__Key")]
    public void Variable_with_single_underscores_is_reported_with_the_correct_name(string name, string right)
    {
        var told = Assert.Single(SettingArguments.Validate([KeyValuePair.Create(name, (string?)"secret")]));
        Assert.EndsWith($": {right}.", told, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Webhook__Delivery__Retries", "5")]
    [InlineData("WEBHOOK_KEY", "secret")]
    [InlineData("WEBHOOK_SERVICE_HOST", "10.0.0.1")]
    [InlineData("WEBHOOK_PORT_8080_TCP_ADDR", "10.0.0.1")]
    [InlineData("WEBHOOK_REMOTING_SERVICE_PORT", "4053")]
    [InlineData("WEBHOOK_REMOTING_PORT", "tcp://10.0.0.1:4053")]
    public void CLI_and_Kubernetes_variables_are_not_treated_as_settings(string name, string value) =>
        Assert.Empty(SettingArguments.Validate([KeyValuePair.Create(name, (string?)value)]));
}
