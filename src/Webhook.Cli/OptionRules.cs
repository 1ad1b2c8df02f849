using System.CommandLine;
using System.CommandLine.Parsing;
using Webhook.Domain;

namespace Webhook.Cli;

/// <summary>What the value of an option must be, and the error message otherwise.</summary>
internal static class OptionRules
{
    /// <summary>
    /// Refuses a value for which <paramref name="holds"/> is false, and one that cannot be read; an option that is left out keeps
    /// its default, whatever that is.
    /// </summary>
    /// <param name="option">The option.</param>
    /// <param name="holds">Whether a value will do.</param>
    /// <param name="fault">What one that will not do is, after the option's name.</param>
    /// <param name="remedy">What to give instead.</param>
    public static Option<T> Demand<T>(this Option<T> option, Predicate<T> holds, string fault, string remedy)
    {
        option.Validators.Add(result =>
        {
            // The library shows the default of one that is left out as an empty value.
            if (result.Implicit)
            {
                return;
            }

            try
            {
                if (!holds(result.GetValueOrDefault<T>()!))
                {
                    result.AddError($"{option.Name} {fault}; {remedy}.");
                }
            }
            catch (InvalidOperationException)
            {
                result.AddError($"{option.Name} cannot be read; {remedy}.");
            }
        });
        return option;
    }

    /// <summary>Reads a time span as settings do.</summary>
    public static TimeSpan ReadTimeSpan(ArgumentResult result)
    {
        if (!TimeSpanText.TryParse(result.Tokens.Single().Value, out var span, out _))
        {
            result.AddError(
                $"{(result.Parent as OptionResult)?.Option.Name} cannot be read; give a time span as {TimeSpanText.Form}.");
        }

        return span;
    }
}
