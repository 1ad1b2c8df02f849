using System.CommandLine;
using System.CommandLine.Parsing;
using Webhook.Messages;

namespace Webhook.Cli;

/// <summary>
/// The arguments of the <c>event</c> commands. The first is the subscription id, unless <c>--subscription</c> gives it. The rest
/// are the command's operands, such as event ids.
/// </summary>
internal static class EventArguments
{
    private static readonly Option<string> SubscriptionOption = new("--subscription")
    {
        Description = "Subscription id, instead of the first argument",
    };

    /// <summary>Adds the subscription and, if given, <paramref name="operands"/> to a command.</summary>
    /// <param name="command">A command without arguments.</param>
    /// <param name="operands">Created by <see cref="Operands"/>. The command then requires at least one operand.</param>
    /// <param name="validate">Returns the error for an invalid operand, or null.</param>
    /// <param name="instead">A flag that replaces the operands.</param>
    public static Command WithSubscription(
        this Command command, Argument? operands = null, Func<string, string?>? validate = null, Option<bool>? instead = null)
    {
        command.Add(new Argument<string>("subscription") { Description = "Subscription id", Arity = ArgumentArity.ZeroOrOne });
        if (operands is not null)
        {
            command.Add(operands);
        }

        command.Add(SubscriptionOption);
        command.Validators.Add(result =>
        {
            foreach (var error in Check(result, operands, validate, instead))
            {
                // UsageErrors hides a command's own errors if there are unmatched tokens.
                (result.GetResult(command.Arguments[0]) is { Tokens.Count: > 0 } first ? first : (SymbolResult)result)
                    .AddError(error);
            }
        });
        return command;
    }

    /// <summary>The parser must treat operands as optional, because the first may be in the subscription's position.</summary>
    public static Argument Operands(string name, string description, bool isRepeatable = false) =>
        isRepeatable
            ? new Argument<string[]>(name) { Description = description, Arity = ArgumentArity.ZeroOrMore }
            : new Argument<string>(name) { Description = description, Arity = ArgumentArity.ZeroOrOne };

    public static string SubscriptionOf(ParseResult parsed) => Split(parsed.CommandResult).Subscription!;

    public static IReadOnlyList<string> OperandsOf(ParseResult parsed) => Split(parsed.CommandResult).Operands;

    private static (string? Subscription, List<string> Operands) Split(CommandResult result)
    {
        List<string> values =
            [.. result.Command.Arguments.SelectMany(a => result.GetResult(a)?.Tokens ?? []).Select(token => token.Value)];
        return result.GetResult(SubscriptionOption) is { Implicit: false } option
            ? (option.Tokens is [var token, ..] ? token.Value : null, values)
            : (values.FirstOrDefault(), [.. values.Skip(1)]);
    }

    private static IEnumerable<string> Check(
        CommandResult result, Argument? argument, Func<string, string?>? validate, Option<bool>? instead)
    {
        var (subscription, operands) = Split(result);
        var isOption = result.GetResult(SubscriptionOption) is { Implicit: false };
        var isReplaced = instead is not null && result.GetValue(instead);
        // An event id may start with dashes, but among several values that is more likely a misspelled option.
        IEnumerable<string?> suspects = argument is null || operands.Count > 1 || isReplaced ? operands : [];
        if (suspects.Prepend(isOption ? null : subscription).FirstOrDefault(v => v is ['-', '-', ..]) is { } unknown)
        {
            yield return $"Unknown option {unknown.Split('=', ':')[0]}.";
            yield break;
        }

        if (subscription is null)
        {
            yield return "The subscription id is missing. Pass it as the first argument, or with --subscription.";
            yield break;
        }

        if (Ids.CheckAnySubscriptionId(subscription) is { } invalid)
        {
            yield return $"{(isOption ? SubscriptionOption.Name : "subscription")}: {invalid}";
        }

        if (operands.Count > (argument?.Arity.MaximumNumberOfValues ?? 0))
        {
            yield return "Too many arguments. Pass the subscription id either as the first argument or with --subscription.";
        }
        else if (isReplaced && operands.Count > 0)
        {
            yield return $"Pass either <{argument!.Name}> or {instead!.Name}, not both.";
        }
        else if (argument is not null && !isReplaced && operands.Count == 0)
        {
            yield return $"An argument is missing. Pass the subscription id, then <{argument.Name}>"
                + (instead is null ? "." : $" or {instead.Name}.");
        }
        else
        {
            foreach (var error in operands.Select(operand => validate?.Invoke(operand)).OfType<string>())
            {
                yield return $"{argument!.Name}: {error}";
            }
        }
    }
}
