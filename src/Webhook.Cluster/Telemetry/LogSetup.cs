using Microsoft.Extensions.Configuration.Memory;
using Microsoft.Extensions.Logging.Console;

namespace Webhook.Cluster.Telemetry;

internal static class LogSetup
{
    /// <summary>
    /// Single-line console output, without library messages that are noise or that duplicate the node's own. These defaults have
    /// the lowest precedence, so operators can override each of them.
    /// </summary>
    private static readonly Dictionary<string, string?> Defaults = new()
    {
        ["Logging:Console:FormatterName"] = ConsoleFormatterNames.Simple,
        ["Logging:Console:FormatterOptions:SingleLine"] = bool.TrueString,
        ["Logging:LogLevel:Akka"] = nameof(LogLevel.Warning),
        ["Logging:LogLevel:Microsoft.AspNetCore"] = nameof(LogLevel.Warning),
        // Every readiness probe during startup would log an error. HealthGauges logs later failures.
        ["Logging:LogLevel:Microsoft.Extensions.Diagnostics.HealthChecks"] = nameof(LogLevel.None),
        // KeyRingInitializer logs the same warning, with the fix.
        ["Logging:LogLevel:Microsoft.AspNetCore.DataProtection.KeyManagement.XmlKeyManager"] = nameof(LogLevel.Error),
        ["Logging:LogLevel:System.Net.Http"] = nameof(LogLevel.Warning),
        // Otherwise the body of an OTLP record is the message's template, and a text search for an id finds nothing.
        ["Logging:OpenTelemetry:IncludeFormattedMessage"] = bool.TrueString,
    };

    /// <summary>Adds the default settings. The host registers the console logger.</summary>
    public static void AddWebhookLogging(this WebApplicationBuilder builder)
    {
        builder.Configuration.Sources.Insert(0, new MemoryConfigurationSource { InitialData = Defaults });

        // The simple format needs a space after the timestamp. The systemd format gets no timestamp, because journald adds one.
        var configured = builder.Configuration.GetSection("Logging:Console:FormatterOptions");
        builder.Services.PostConfigure<SimpleConsoleFormatterOptions>(options => AddTimestamp(options, configured, " "));
        builder.Services.PostConfigure<JsonConsoleFormatterOptions>(options => AddTimestamp(options, configured, ""));
    }

    /// <summary>
    /// Adds an ISO 8601 timestamp in UTC, unless the operator has configured a format or local time. An empty format turns the
    /// timestamp off.
    /// </summary>
    private static void AddTimestamp(ConsoleFormatterOptions options, IConfiguration configured, string separator)
    {
        if (configured[nameof(options.TimestampFormat)] is { } format)
        {
            options.TimestampFormat = format.Length == 0 ? null : format;
            return;
        }

        options.UseUtcTimestamp |= configured[nameof(options.UseUtcTimestamp)] is null;
        options.TimestampFormat = $"yyyy-MM-dd'T'HH':'mm':'ss.fff{(options.UseUtcTimestamp ? "'Z'" : "zzz")}{separator}";
    }
}
