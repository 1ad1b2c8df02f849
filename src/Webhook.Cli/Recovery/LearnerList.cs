using System.Text.RegularExpressions;
using Webhook.Cli.Transfer;
using Webhook.Domain;

namespace Webhook.Cli.Recovery;

internal sealed record ListedLearner(int Line, LearnerKey Key);

/// <summary>Reads the file of <c>--erase</c>: one learner on each line, typed or saved by a spreadsheet.</summary>
internal static partial class LearnerList
{
    private const string IdPrefix = "id:";

    /// <summary>Matches a quoted cell, which may be a formula such as <c>="007"</c>, a plain cell, or a stray quote.</summary>
    [GeneratedRegex("=?\"(?<text>(?:[^\"]|\"\")*)\"|(?<text>[^,;\t\"]+|\")")]
    private static partial Regex Cell { get; }

    [GeneratedRegex(@"^(sep=.?|learners?|((user|learner)[ ._]?)?(id|e-?mail([ _]address)?))$", RegexOptions.IgnoreCase)]
    private static partial Regex Heading { get; }

    /// <exception cref="RecoveryException">A line is ambiguous. The message does not quote it.</exception>
    public static List<ListedLearner> Parse(string text) =>
    [
        .. text.ReplaceLineEndings("\n").Split('\n').Index()
            .Select(line => (Number: line.Index + 1, Text: InvisibleCharacters.Trim(line.Item), Cells: ReadCells(line.Item)))
            .Where(line => line.Cells.Count > 0)
            .SkipWhile(line => line.Cells.Exists(Heading.IsMatch) && !line.Text.Any(c => c == '@' || char.IsDigit(c)))
            .Select(line => new ListedLearner(line.Number, ParseLine(line.Number, line.Text, line.Cells))),
    ];

    private static List<string> ReadCells(string line) =>
    [
        .. Cell.Matches(line).Select(cell => cell.Groups["text"].Value.Replace("\"\"", "\"", StringComparison.Ordinal))
            .Select(InvisibleCharacters.Trim).Where(cell => cell.Length > 0),
    ];

    private static LearnerKey ParseLine(int number, string line, List<string> cells)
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

        return DamagedCell.Check("id", cell) is { } damage
            ? throw Invalid($"{damage} If the id is correct, write {IdPrefix} before it.")
            : new LearnerKey(null, cell);

        RecoveryException Invalid(string problem) => new($"--erase, line {number}: {problem}");
    }
}
