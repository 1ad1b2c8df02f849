using Webhook.Domain;

namespace Webhook.Delivery.Transformations;

/// <summary>Finds the payload's field that a wrong name probably means.</summary>
internal static class FieldSuggestion
{
    /// <summary>Returns the path of the most similar field, preferring earlier candidates; or null.</summary>
    public static string? Find(IEnumerable<Shape> candidates, string name)
    {
        var typed = Letters(name);
        var fields = candidates.Where(field => field.Schema is not null)
            .Select(field => (Path: field.Name, Spellings: new[] { Letters(field.Schema!.Name), Letters(field.Name) })).ToList();
        Predicate<string>[] likenesses =
        [
            spelling => spelling == typed,
            spelling => typed.Length > 3 && spelling.Length > 3 && IsTypo(typed, spelling),
            spelling => typed.Length > 3 && spelling.Contains(typed, StringComparison.Ordinal),
            spelling => spelling.Length > 6 && typed.Contains(spelling, StringComparison.Ordinal),
        ];
        return likenesses.Select(isLike => fields.Find(field => Array.Exists(field.Spellings, isLike)).Path)
            .FirstOrDefault(path => path is not null);
    }

    private static string Letters(string name) =>
        string.Concat(Accents.Remove(name).Where(char.IsLetterOrDigit)).ToLowerInvariant();

    /// <summary>Whether the texts differ in at most two neighbouring letters.</summary>
    private static bool IsTypo(string a, string b)
    {
        var start = a.AsSpan().CommonPrefixLength(b);
        var end = a[start..].Reverse().Zip(b[start..].Reverse()).TakeWhile(pair => pair.First == pair.Second).Count();
        return start + end >= Math.Max(2, Math.Max(a.Length, b.Length) - 2);
    }
}
