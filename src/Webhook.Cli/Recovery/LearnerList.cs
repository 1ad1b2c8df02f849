using System.Text.RegularExpressions;
using Webhook.Cli.Transfer;
using Webhook.Domain;

namespace Webhook.Cli.Recovery;

/// <param name="Line">The line's number, from 1.</param>
/// <param name="Key">The email address or id to erase.</param>
/// <param name="HasUnusedColumn">Whether the line has other text next to its email address, such as an id.</param>
internal sealed record ListedLearner(int Line, LearnerKey Key, bool HasUnusedColumn);

/// <summary>Reads the file of <c>--erase</c>: one learner on each line, typed or saved by a spreadsheet.</summary>
internal static partial class LearnerList
{
    private const string IdPrefix = "id:";

    /// <summary>Matches a quoted cell, which may be a formula such as <c>="007"</c>, a plain cell, or a stray quote.</summary>
    [GeneratedRegex("=?\"(?<text>(?:[^\"]|\"\")*)\"|(?<text>[^,;\t\"]+|\")")]
    private static partial Regex Cell { get; }

    [GeneratedRegex(@"^(sep=.?|learners?|((user|learner)[ ._]?)?(id|e-?mail([ _]address)?))$", RegexOptions.IgnoreCase)]
    private static partial Regex Heading { get; }

    [GeneratedRegex("@|e-?mail", RegexOptions.IgnoreCase)]
    private static partial Regex EmailCell { get; }

    [GeneratedRegex($"(?<![^\\s,;\"]){LearnerOptions.WithMentionsName}(?![^\\s,;\"])", RegexOptions.IgnoreCase)]
    private static partial Regex WithMentions { get; }

    /// <exception cref="RecoveryException">A line is ambiguous. The message does not quote it.</exception>
    public static List<ListedLearner> Parse(string text)
    {
        var lines = text.ReplaceLineEndings("\n").Split('\n').Index()
            .Select(line => (Number: line.Index + 1, Text: line.Item, Cells: ReadCells(line.Item)))
            .Where(line => line.Cells.Count > 0).ToList();
        var headings = lines.TakeWhile(line => line.Cells.Exists(Heading.IsMatch) && !line.Text.Any(IsData)).ToList();
        var hasEmailHeading = headings.Exists(line => HasEmailColumn(line.Cells));
        var hasEmailColumn = lines.Exists(line => HasEmailColumn(line.Cells));
        var learners = new List<ListedLearner>();
        foreach (var (number, line, cells) in lines.Skip(headings.Count))
        {
            var isRow = hasEmailHeading || (hasEmailColumn && line.AsSpan().ContainsAny(',', ';', '\t'));
            var key = ParseLine(number, line, cells, isRow) with { WithMentions = WithMentions.IsMatch(line) };
            if (key is { WithMentions: true, Email: null })
            {
                throw new RecoveryException($"--erase, line {number}: {LearnerOptions.WithMentionsName} needs an email address.");
            }

            var words = cells.SelectMany(cell => cell.Split()).Where(word => word.Length > 0 && !WithMentions.IsMatch(word));
            learners.Add(new ListedLearner(number, key, key.Email is not null && words.Any(word => !word.Contains('@'))));
        }

        return learners;

        static bool IsData(char c) => c == '@' || char.IsDigit(c);

        static bool HasEmailColumn(List<string> cells) => cells.Count > 1 && cells.Exists(EmailCell.IsMatch);
    }

    private static List<string> ReadCells(string line) =>
    [
        .. Cell.Matches(line).Select(cell => cell.Groups["text"].Value.Replace("\"\"", "\"", StringComparison.Ordinal))
            .Select(InvisibleCharacters.Trim).Where(cell => cell.Length > 0),
    ];

    private static LearnerKey ParseLine(int number, string line, List<string> cells, bool isRow)
    {
        if (line.AsSpan().ContainsAny('\ufffd', '\0'))
        {
            throw Invalid("The file is not UTF-8 text. Save it as CSV UTF-8.");
        }

        var hasPrefix = cells[0].StartsWith(IdPrefix, StringComparison.OrdinalIgnoreCase);
        if (!hasPrefix && line.Contains('@'))
        {
            return LearnerKey.FindAddresses(line) is [var address]
                ? new LearnerKey(address, null)
                : throw Invalid($"Expected one email address. Write {IdPrefix} before an id that contains an @.");
        }

        if (cells is not [var cell] || (hasPrefix && cell.Length == IdPrefix.Length))
        {
            throw Invalid("Expected one id. Remove the other columns, or put the line in quotes if the id contains a separator.");
        }

        if (hasPrefix)
        {
            return new LearnerKey(null, cell[IdPrefix.Length..]);
        }

        if (isRow)
        {
            // The other column could hold ticket numbers, which would erase the wrong learners.
            throw Invalid($"The email column is empty. If the other column is the learner's id, write {IdPrefix} before it.");
        }

        return DamagedCell.Check("id", cell) is { } damage
            ? throw Invalid($"{damage} If the id is correct, write {IdPrefix} before it.")
            : new LearnerKey(null, cell);

        RecoveryException Invalid(string problem) => new($"--erase, line {number}: {problem}");
    }
}
