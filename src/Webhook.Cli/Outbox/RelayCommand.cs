using System.CommandLine;
using System.CommandLine.Parsing;
using Webhook.Domain;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Cli;

/// <summary>The <c>outbox relay</c> command.</summary>
internal static class RelayCommand
{
    public const string Name = "relay";

    public static readonly Option<Uri?> Listen = new("--listen")
    {
        Description = "Serve /healthz/live, /healthz/ready and /metrics at this URL, without authentication",
        HelpName = "url",
        CustomParser = ParseListen,
    };

    public static Command Create(INodeHost host)
    {
        var keep = new Option<TimeSpan>("--keep")
        {
            Description = "How long to keep accepted events for a restore of the cluster. The default, 2d, suits nightly "
                + "backups. Use the same period for every relay and service on this database. 0 keeps nothing",
            HelpName = "duration",
            CustomParser = ParseKeep,
        };
        var relay = new Command(Name, "Send the events that your service inserts into lesson_outbox. Needs a sender key")
        {
            OutboxConnection.Option,
            keep,
            Listen,
        };
        relay.SetAction(parsed => OutboxCommands.ReportErrorsAsync(() =>
        {
            var url = parsed.GetRequiredValue(CommandLine.Url);
            var cluster = new LessonEventSenderOptions { Url = url.AbsoluteUri, ApiKey = CommandLine.GetApiKey(parsed) };
            var period = parsed.GetResult(keep) is null ? LessonOutboxOptions.DefaultKeep : parsed.GetValue(keep);
            return host.RunRelayAsync(new(OutboxConnection.From(parsed), period, cluster, parsed.GetValue(Listen)));
        }));
        return relay;
    }

    private static TimeSpan ParseKeep(ArgumentResult result)
    {
        var isValid = TimeSpanText.TryParse(result.Tokens.Single().Value, out var keep, out var guess)
            && (guess is null || keep == TimeSpan.Zero)
            && keep.TotalDays is >= 0 and <= LessonOutboxOptions.MaxKeepDays;
        if (!isValid)
        {
            result.AddError($"--keep: expected a duration with a unit, such as 2d, of up to {LessonOutboxOptions.MaxKeepDays}d.");
        }

        return keep;
    }

    /// <summary>For any host name but localhost, Kestrel would listen on every interface.</summary>
    private static Uri? ParseListen(ArgumentResult result)
    {
        var text = result.Tokens.Single().Value;
        if (Uri.TryCreate(text.Contains("://", StringComparison.Ordinal) ? text : $"http://{text}", UriKind.Absolute, out var url)
            && text.Contains(':', StringComparison.Ordinal)
            && url is { Scheme: "http", PathAndQuery: "/", UserInfo: "", Port: > 0 }
            && url is { HostNameType: UriHostNameType.IPv4 or UriHostNameType.IPv6 } or { Host: "localhost" })
        {
            return url;
        }

        result.AddError("--listen: expected an http URL with an IP address and a port, such as http://127.0.0.1:8090.");
        return null;
    }
}

internal sealed record RelaySettings(OutboxConnection Database, TimeSpan Keep, LessonEventSenderOptions Cluster, Uri? Listen);
