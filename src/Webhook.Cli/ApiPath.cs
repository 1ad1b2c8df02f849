using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Webhook.Messages;

namespace Webhook.Cli;

/// <summary>
/// Paths of the API with ids from the command line. The command line refuses what is no id, since an empty one or ".." makes the
/// path of another call: dropping such an event would cancel its subscription.
/// </summary>
internal static class ApiPath
{
    /// <summary>The path of a subscription.</summary>
    public static string OfSubscription(string id) => $"/v1/subscriptions/{Part(id, Ids.CheckAnySubscriptionId(id))}";

    /// <summary>The path of a subscription's event.</summary>
    public static string OfEvent(string subscription, string id) =>
        $"{OfSubscription(subscription)}/events/{Part(id, Ids.CheckEventId(id))}";

    /// <summary>An argument that takes the id of a subscription, the operators' own included.</summary>
    public static Argument<string> SubscriptionArgument() => Argument("The subscription's id", Ids.CheckAnySubscriptionId);

    /// <summary>An argument that takes the id of an event.</summary>
    public static Argument<string> EventArgument() => Argument("The event's id", Ids.CheckEventId);

    /// <summary>Has an option take only what <paramref name="faultOf"/> finds no fault with.</summary>
    public static Option<T> Checked<T>(this Option<T> id, Func<string, string?> faultOf)
    {
        id.Validators.Add(given => Check(given, id.Name, faultOf));
        return id;
    }

    /// <summary>A query of the options that have a value. Each is named as its parameter in the API.</summary>
    public static QueryString Query(ParseResult parsed, params Option[] options) =>
        QueryString.Create(
            from option in options
            let value = parsed.GetResult(option)?.GetValueOrDefault<object>()
            where value is not null
            select KeyValuePair.Create(option.Name.TrimStart('-'), Convert.ToString(value, CultureInfo.InvariantCulture)));

    private static Argument<string> Argument(string description, Func<string, string?> faultOf)
    {
        var id = new Argument<string>("id") { Description = description };
        id.Validators.Add(given => Check(given, id.Name, faultOf));
        return id;
    }

    private static void Check(SymbolResult given, string name, Func<string, string?> faultOf)
    {
        foreach (var fault in given.Tokens.Select(token => faultOf(token.Value)).OfType<string>())
        {
            given.AddError($"{name}: {fault}");
        }
    }

    private static string Part(string id, string? fault) =>
        fault is null ? Uri.EscapeDataString(id) : throw new ArgumentException(fault, nameof(id));
}
