using System.CommandLine;
using Webhook.Messages;

namespace Webhook.Cli.Sample;

/// <summary><c>sample endpoint | sender</c>: a standalone endpoint and event sender for trying out a cluster.</summary>
internal static class SampleCommands
{
    public static Command Create() =>
        new("sample", "Run a sample endpoint or event sender to try out a cluster") { Endpoint(), Sender() };

    private static Command Endpoint()
    {
        var listen = new Option<string>("--listen")
        {
            Description = "Scheme, host and port to listen on",
            DefaultValueFactory = _ => "http://127.0.0.1:9000",
        };
        var failEvery = new Option<int>("--fail-every") { Description = "Return 500 for every Nth POST; 0 for never" };
        failEvery.Require(n => n >= 0, "is negative", "use 0 or more");
        var showRequests = new Option<bool>("--show-requests")
        {
            Description = "Also print each request's headers and body, with credentials masked",
        };
        var command = new Command("endpoint", "Accept POSTs on any path and print them until stopped")
        {
            listen, failEvery, showRequests,
        };
        command.SetAction((parsed, cancellation) => SampleEndpoint.RunAsync(
            parsed.GetRequiredValue(listen), parsed.GetValue(failEvery), parsed.GetValue(showRequests), cancellation));
        return command;
    }

    private static Command Sender()
    {
        var contact = new Option<string[]>("--contact-point")
        {
            Description = "A node's remoting address (host:port); can be repeated",
            Required = true,
        };
        var subscription = new Option<string>("--subscription")
        {
            Description = "Subscription id",
            DefaultValueFactory = _ => "sample",
        }.Checked(Ids.CheckAnySubscriptionId);
        var callback = new Option<string?>("--callback-url")
        {
            Description = "First create the subscription with this callback URL, using --url and --key",
        };
        var every = new Option<TimeSpan>("--every")
        {
            Description = "Interval between events",
            DefaultValueFactory = _ => TimeSpan.FromSeconds(1),
            CustomParser = OptionRules.ReadTimeSpan,
        };
        var count = new Option<int>("--count") { Description = "Exit after this many events; 0 for no limit" };
        var host = new Option<string>("--host-name")
        {
            Description = "Address to listen on for receipts",
            DefaultValueFactory = _ => "127.0.0.1",
        };
        var publicHost = new Option<string?>("--public-host-name")
        {
            Description = "Host name that nodes use to reach this process, if different from --host-name",
        };
        var ipv6 = new Option<bool>("--resolve-to-ipv6")
        {
            Description = "Resolve host names to IPv6 addresses instead of IPv4 addresses (the option ResolveToIPv6)",
        };
        var outbox = new Option<string?>("--outbox")
        {
            Description = "SQLite file to use as a transactional outbox, which keeps events until the cluster accepts them",
        };
        every.Require(t => t > TimeSpan.Zero, "must be positive", "use a duration such as 00:00:01");
        count.Require(n => n >= 0, "is negative", "use 0 or more");
        var command = new Command("sender", "Send events at a fixed interval and print each receipt until stopped")
        {
            contact, subscription, callback, every, count, host, publicHost, ipv6, outbox,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            var id = parsed.GetRequiredValue(subscription);
            if (parsed.GetValue(callback) is { } url
                && await SampleSubscription.CreateAsync(parsed, id, url, cancellation) is { } error)
            {
                Console.Error.WriteLine(error);
                return 1;
            }

            return await SampleSender.RunAsync(
                new()
                {
                    ContactPoints = parsed.GetRequiredValue(contact),
                    HostName = parsed.GetRequiredValue(host),
                    PublicHostName = parsed.GetValue(publicHost),
                    ResolveToIPv6 = parsed.GetValue(ipv6),
                },
                parsed.GetValue(outbox), id, parsed.GetValue(every), parsed.GetValue(count), cancellation);
        });
        return command;
    }
}
