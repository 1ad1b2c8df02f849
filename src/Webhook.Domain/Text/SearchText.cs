using System.Text;
using Webhook.Messages;

namespace Webhook.Domain;

/// <summary>Splits what people type or paste into words, and gives words and searched fields a common form.</summary>
internal static class SearchText
{
    /// <summary>Punctuation inside ids and email addresses.</summary>
    private const string Joiners = "-_.:@";

    /// <summary>Characters that separate words, although Unicode classifies them as symbols.</summary>
    private const string SymbolSeparators = "<>|=~^`";

    /// <summary>
    /// Returns the normalized words of <paramref name="text"/>. An id or an email address is one word, because its parts, such as
    /// the <c>1</c> of <c>event-1</c>, occur in most events.
    /// </summary>
    public static IEnumerable<string> Split(string text)
    {
        var plain = Accents.Remove(PastedText.ExpandLinks(text));
        var spaced = string.Concat(
            plain.Select(c => IsSeparator(c) && c != '#' && !Joiners.Contains(c, StringComparison.Ordinal) ? ' ' : c));
        foreach (var token in spaced.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            var word = Normalize(token);
            var isId = token.Any(c => c == '@' || char.IsAsciiDigit(c));
            foreach (var part in isId && word.Length > 0 ? [word] : word.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            {
                yield return part;
            }
        }
    }

    /// <summary>Returns upper case without accents, with one space in place of each run of spaces and punctuation.</summary>
    public static string Normalize(string text)
    {
        var normal = new StringBuilder(text.Length);
        foreach (var c in Accents.Remove(text))
        {
            var isInWord = normal.Length > 0 && normal[^1] != ' ';
            // The signs in "C#" and "C++" belong to the word.
            if (c is '#' or '+' ? isInWord : !IsSeparator(c))
            {
                normal.Append(c);
            }
            else if (isInWord)
            {
                normal.Append(' ');
            }
        }

        return normal.ToString().TrimEnd(' ').ToUpperInvariant();
    }

    private static bool IsSeparator(char c) =>
        char.IsWhiteSpace(c) || char.IsControl(c) || char.IsPunctuation(c)
        || SymbolSeparators.Contains(c, StringComparison.Ordinal);
}
