using System.Text.RegularExpressions;

namespace Webhook.Domain;

/// <summary>What comes along when a key is copied from a document, a chat or a sample, and makes it another one.</summary>
public static partial class PastedKey
{
    [GeneratedRegex(@"^Authorization\s*:\s*", RegexOptions.IgnoreCase)]
    private static partial Regex HeaderName { get; }

    [GeneratedRegex(@"^Bearer\s+", RegexOptions.IgnoreCase)]
    private static partial Regex Scheme { get; }

    /// <summary>
    /// What does not belong to a key that has neither spaces nor quotes, in a sentence that repeats nothing of it; null when
    /// nothing is to be seen.
    /// </summary>
    public static string? FaultOf(string pasted)
    {
        ArgumentNullException.ThrowIfNull(pasted);
        var faults = new List<string>();
        var key = InvisibleCharacters.Trim(pasted);
        while (Next(key) is var (fault, rest))
        {
            faults.Add(fault);
            key = InvisibleCharacters.Trim(rest);
        }

        var hidden = InvisibleCharacters.Find(key) is var (_, phrase) ? $"{phrase}; remove it." : null;
        return faults.Count > 0
            ? $"What you entered {string.Join(" and ", faults)}; enter the key "
                + $"alone.{(hidden is null ? "" : $" In the key, {char.ToLowerInvariant(hidden[0])}{hidden[1..]}")}"
            : hidden;
    }

    /// <summary>Whether <paramref name="text"/> stands in quotes of one kind.</summary>
    private static bool IsQuoted(string text) => text is [var first, .., var last] && first switch
    {
        '"' or '\'' or '`' => last == first,
        '“' => last == '”',
        '‘' => last == '’',
        '„' => last is '“' or '”',
        '«' => last == '»',
        _ => false,
    };

    private static (string Fault, string Key)? Next(string key) =>
        IsQuoted(key) ? ("stands in quotes", key[1..^1])
        : HeaderName.Match(key) is { Success: true } name ? ("begins with “Authorization:”", key[name.Length..])
        : Scheme.Match(key) is { Success: true } scheme ? ("begins with “Bearer”", key[scheme.Length..])
        : null;
}
