using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;
using Webhook.Cluster.Hosting.Options;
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
        var builder = SettingsFiles.CreateBuilder(settings);
        builder.AddWebhookLogging();
        using var services = builder.Services.BuildServiceProvider();
        Assert.Equal(formatter, services.GetRequiredService<IOptionsMonitor<ConsoleLoggerOptions>>().CurrentValue.FormatterName);
        Assert.Equal(isSingleLine, services.GetRequiredService<IOptionsMonitor<SimpleConsoleFormatterOptions>>().CurrentValue.SingleLine);
    }

    [Theory]
    [InlineData("simple", @"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z info: ")]
    [InlineData("json", @"^\{""Timestamp"":""\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z"",")]
    [InlineData("systemd", @"^<6>test\[")]
    [InlineData("simple", @"^\[\d\d:\d\d\]info: ", "TimestampFormat=[HH:mm]")]
    [InlineData("json", @"^\{""Timestamp"":""\d{4}"",", "TimestampFormat=yyyy")]
    [InlineData("simple", @"^\S+[+-]\d\d:\d\d info: ", "UseUtcTimestamp=false")]
    [InlineData("simple", "^info: ", "TimestampFormat=")]
    public void Log_lines_have_a_UTC_timestamp_unless_configured_otherwise(string formatter, string pattern, params string[] options)
    {
        using var services = BuildServices(["ColorBehavior=Disabled", .. options]);
        using var line = new StringWriter();
        var entry = new LogEntry<string>(LogLevel.Information, "test", default, "message", null, (state, _) => state);
        services.GetServices<ConsoleFormatter>().Single(f => f.Name == formatter).Write(entry, null, line);
        Assert.Matches(pattern, line.ToString());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false, "TimestampFormat=HH:mm")]
    [InlineData(true, "TimestampFormat=HH:mm", "UseUtcTimestamp=true")]
    public void Custom_timestamp_format_uses_local_time_unless_UTC_is_requested(bool isUtc, params string[] options)
    {
        using var services = BuildServices(options);
        Assert.Equal(isUtc, services.GetRequiredService<IOptionsMonitor<SimpleConsoleFormatterOptions>>().CurrentValue.UseUtcTimestamp);
        Assert.Equal(isUtc, services.GetRequiredService<IOptionsMonitor<JsonConsoleFormatterOptions>>().CurrentValue.UseUtcTimestamp);
    }

    private static ServiceProvider BuildServices(string[] formatterOptions)
    {
        var builder = SettingsFiles.CreateBuilder(
            [.. formatterOptions.Select(option => $"--Logging:Console:FormatterOptions:{option}")]);
        builder.AddWebhookLogging();
        return builder.Services.BuildServiceProvider();
    }
}
