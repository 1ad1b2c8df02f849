using System.CommandLine;
using System.CommandLine.Parsing;
using Webhook.Domain;

namespace Webhook.Cli;

/// <summary>Validation and parsing helpers for option values.</summary>
internal static class OptionRules
{
    /// <summary>
    /// Rejects values that cannot be parsed or that fail <paramref name="isValid"/>. An omitted option is not validated.
    /// </summary>
    /// <param name="option">The option to validate.</param>
    /// <param name="isValid">Whether a value is valid.</param>
    /// <param name="problem">The problem, worded to follow the option's name.</param>
    /// <param name="fix">How to fix the value.</param>
    public static Option<T> Require<T>(this Option<T> option, Predicate<T> isValid, string problem, string fix)
    {
        option.Validators.Add(result =>
        {
            // System.CommandLine reports an omitted option's default as an empty value.
            if (result.Implicit)
            {
                return;
            }

            try
            {
                if (!isValid(result.GetValueOrDefault<T>()!))
                {
                    result.AddError($"{option.Name} {problem}; {fix}.");
                }
            }
            catch (InvalidOperationException)
            {
                result.AddError($"{option.Name} has an invalid value; {fix}.");
            }
        });
        return option;
    }

    /// <summary>Parses a duration in the format that settings use.</summary>
    public static TimeSpan ReadTimeSpan(ArgumentResult result)
    {
        if (!TimeSpanText.TryParse(result.Tokens.Single().Value, out var span, out _))
        {
            result.AddError(
                $"{(result.Parent as OptionResult)?.Option.Name} has an invalid value; use a duration in the form "
                + $"{TimeSpanText.Form}.");
        }

        return span;
    }
}
