using System.Text.RegularExpressions;

namespace Webhook.Domain;

/// <summary>Detects extra text that was pasted along with an API key, such as quotes or a header name.</summary>
public static partial class PastedKey
{
    [GeneratedRegex(@"^Authorization\s*:\s*", RegexOptions.IgnoreCase)]
    private static partial Regex HeaderName { get; }

    [GeneratedRegex(@"^Bearer\s+", RegexOptions.IgnoreCase)]
    private static partial Regex Scheme { get; }

    /// <summary>
    /// Describes the extra text around a key, without quoting the key; null if there is none. Assumes that valid keys contain no
    /// spaces or quotes.
    /// </summary>
    public static string? Check(string pasted)
    {
        ArgumentNullException.ThrowIfNull(pasted);
        var problems = new List<string>();
        var key = InvisibleCharacters.Trim(pasted);
        while (Next(key) is var (problem, rest))
        {
            problems.Add(problem);
            key = InvisibleCharacters.Trim(rest);
        }

        var hidden = InvisibleCharacters.Find(key) is var (_, phrase) ? $"{phrase}. Remove it." : null;
        return problems.Count > 0
            ? $"The value {string.Join(" and ", problems)}. Enter only the "
                + $"key.{(hidden is null ? "" : $" In the key, {char.ToLowerInvariant(hidden[0])}{hidden[1..]}")}"
            : hidden;
    }

    /// <summary>Whether <paramref name="text"/> is enclosed in a matching pair of quotes.</summary>
    private static bool IsQuoted(string text) => text is [var first, .., var last] && first switch
    {
        '"' or '\'' or '`' => last == first,
        '“' => last == '”',
        '‘' => last == '’',
        '„' => last is '“' or '”',
        '«' => last == '»',
        _ => false,
    };

    private static (string Problem, string Key)? Next(string key) =>
        IsQuoted(key) ? ("is enclosed in quotes", key[1..^1])
        : HeaderName.Match(key) is { Success: true } name ? ("starts with “Authorization:”", key[name.Length..])
        : Scheme.Match(key) is { Success: true } scheme ? ("starts with “Bearer”", key[scheme.Length..])
        : null;
}
