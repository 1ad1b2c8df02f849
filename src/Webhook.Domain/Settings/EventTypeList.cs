using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>
/// The setting <c>event_types</c>. It is stored as one text, with the names sorted and separated by spaces, so that equal lists
/// are equal settings. A subscription without a list receives only lessons.
/// </summary>
internal static class EventTypeList
{
    public const string Field = "event_types";

    public const int MaxTypes = 100;

    /// <summary>Leaves room for a separator and a space after each name.</summary>
    private const int MaxLength = MaxTypes * (EventType.MaxLength + 2);

    /// <summary>Splits an entered or stored list into its sorted names. Null if there is no list.</summary>
    public static string[]? Parse(string? list)
    {
        if (string.IsNullOrWhiteSpace(list))
        {
            return null;
        }

        // Next to commas, a space is part of a name, so that "Lesson completed, Course completed" is rejected.
        var separators = list.AsSpan().ContainsAny(',', ';') ? ",;\t\r\n" : " \t\r\n";
        var names = list.Split(separators.ToCharArray(), StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        return [.. names.Distinct().Order(StringComparer.Ordinal)];
    }

    /// <summary>The stored form of the names. Null if there is no list.</summary>
    public static string? Join(IEnumerable<string>? names) =>
        names is null ? null : string.Join(' ', names.Distinct().Order(StringComparer.Ordinal));

    public static string? Normalize(string? list) => Join(Parse(list));

    public static CommandRejected? Check(string? list)
    {
        var error = list?.Length > MaxLength ? $"The list is too long. List at most {MaxTypes} types." : CheckNames(Parse(list));
        return error is null ? null : new CommandRejected(CommandError.Invalid, Field, error);
    }

    /// <summary>Returns what is wrong with the names, or null.</summary>
    public static string? CheckNames(IReadOnlyCollection<string>? names)
    {
        if (names?.Count is 0 or > MaxTypes)
        {
            return $"The list has {names.Count} types. List 1 to {MaxTypes} types, or remove the list to receive only lessons.";
        }

        if (names?.FirstOrDefault(name => !EventType.IsValid(name)) is not { } invalid)
        {
            return null;
        }

        var advice = invalid.Contains('*')
            ? "Wildcards are not supported, so list each type."
            : $"A name has {EventType.NameRule}, such as course.completed.";
        return $"\"{ValueTexts.Printable(invalid)}\" is not the name of a type. {advice}";
    }

    /// <summary>Whether a stored list selects a type. Allocates nothing, because it runs for each event.</summary>
    /// <param name="list">Null if the subscription has no list.</param>
    /// <param name="type">Null for a lesson.</param>
    public static bool Selects(string? list, string? type)
    {
        var names = (list ?? EventType.Lesson).AsSpan();
        foreach (var name in names.Split(' '))
        {
            if (names[name].SequenceEqual(type ?? EventType.Lesson))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether a stored list selects a type besides lessons.</summary>
    public static bool SelectsOthers(string? list) => list is not (null or EventType.Lesson);

    /// <summary>
    /// Whether a rejected event is the subscription's problem. An invalid name may have been meant for any type but lessons.
    /// </summary>
    public static bool Concerns(string? list, string? type) =>
        type == EventType.InvalidName ? SelectsOthers(list) : Selects(list, type);
}
