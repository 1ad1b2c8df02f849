using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;
using Webhook.Cluster.Telemetry;

namespace Webhook.Tests.Telemetry;

public sealed class LogSetupTests
{
    [Theory]
    [InlineData("simple", true)]
    [InlineData("json", true, "--Logging:Console:FormatterName=json")]
    [InlineData("systemd", true, "--Logging:Console:FormatterName=systemd")]
    [InlineData("simple", false, "--Logging:Console:FormatterOptions:SingleLine=false")]
    public void Console_uses_single_line_output_unless_configured_otherwise(string formatter, bool isSingleLine, params string[] settings)
    {
        var builder = WebApplication.CreateBuilder(settings);
        builder.AddWebhookLogging();
        using var services = builder.Services.BuildServiceProvider();
        Assert.Equal(formatter, services.GetRequiredService<IOptionsMonitor<ConsoleLoggerOptions>>().CurrentValue.FormatterName);
        Assert.Equal(isSingleLine, services.GetRequiredService<IOptionsMonitor<SimpleConsoleFormatterOptions>>().CurrentValue.SingleLine);
    }
}
