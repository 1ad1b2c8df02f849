using System.Text;

namespace Webhook.Messages;

/// <summary>
/// The ways in which keyboards and programs spell one email address: with any apostrophe, with composed or decomposed accents,
/// and with <c>%2B</c> for a plus sign. Case is ignored throughout.
/// </summary>
internal static class AddressSpelling
{
    private const string Apostrophes = "'\u2019\u2018\u02BC\u00B4";

    private static readonly Dictionary<(char Letter, char Mark), char> Composed = Compositions.Create("\u0307iİ");

    private static readonly Dictionary<char, (char Letter, char Mark)> Decompositions =
        Composed.ToDictionary(entry => entry.Value, entry => entry.Key);

    public static bool AreSame(string first, string second) =>
        Normalize(first).Equals(Normalize(second), StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the spelling with straight apostrophes, composed accents and plus signs.</summary>
    public static string Normalize(string address)
    {
        address = address.Replace("%2B", "+", StringComparison.OrdinalIgnoreCase);
        if (Ascii.IsValid(address))
        {
            return address;
        }

        var normal = new StringBuilder(address.Length);
        foreach (var c in address)
        {
            if (normal.Length > 0 && Composed.TryGetValue((char.ToLowerInvariant(normal[^1]), c), out var composed))
            {
                normal[^1] = composed;
            }
            else
            {
                normal.Append(Apostrophes.Contains(c, StringComparison.Ordinal) ? '\'' : c);
            }
        }

        return normal.ToString();
    }

    /// <summary>Lists the spellings, for comparing them with hashes. The given spelling comes first.</summary>
    public static IReadOnlyList<string> ListAll(string address)
    {
        var composed = Normalize(address);
        string[] accented = [composed, string.Concat(composed.Select(Decompose))];
        var spellings = accented.SelectMany(text => Apostrophes.Select(apostrophe => text.Replace('\'', apostrophe)));
        return [.. spellings.Prepend(address).Distinct(StringComparer.OrdinalIgnoreCase)];
    }

    private static string Decompose(char c) =>
        Decompositions.TryGetValue(char.ToLowerInvariant(c), out var parts) ? Decompose(parts.Letter) + parts.Mark : $"{c}";
}
