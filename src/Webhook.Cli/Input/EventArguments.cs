using System.CommandLine;
using Webhook.Messages;

namespace Webhook.Cli;

/// <summary>The first argument of every <c>event</c> command.</summary>
internal static class EventArguments
{
    public static readonly Argument<string> Subscription = ApiPath.Argument<string>(
        "subscription", "Subscription id", id => CheckNotAnOption(id) ?? Ids.CheckAnySubscriptionId(id));

    /// <summary>The parser takes an unknown option for an argument. The error omits its value, which may be a secret.</summary>
    public static string? CheckNotAnOption(string argument) =>
        argument.StartsWith("--", StringComparison.Ordinal) ? $"Unknown option {argument.Split('=', ':')[0]}." : null;
}
