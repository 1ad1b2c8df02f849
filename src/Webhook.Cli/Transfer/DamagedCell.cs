using System.Text.RegularExpressions;

namespace Webhook.Cli.Transfer;

/// <summary>
/// Recognizes what spreadsheets and database tools write in place of a value. Such text would pass as a secret, and replace a
/// working secret that cannot be read back.
/// </summary>
internal static partial class DamagedCell
{
    /// <summary>A formula or query often puts the scheme in front of the token.</summary>
    private const string Start = "^(?i:(?:Bearer|Basic|Token) +)?(?:";

    /// <summary>Matches <c>#N/A</c> and <c>#REF!</c> in any language, LibreOffice's <c>Err:502</c>, and a formula.</summary>
    [GeneratedRegex(
        Start + @"#[¡¿]?[\p{Lu}\p{Lo}][\p{Lu}\p{Lo}/._ ]*(?:/0)?[!?]?|#{3,}|(?:Err|Fehler) ?:\d{3}|=[\p{Lu}.]+\(.*\))$")]
    private static partial Regex SpreadsheetError { get; }

    [GeneratedRegex(
        Start + @"[(<\[]?(?:null|nil|none|nan|nat|n/?a|undefined)[)>\]]?|[(<\[](?:blank|empty)[)>\]]|\\N|[-–—]+|[*•]{3,})$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex NullMarker { get; }

    /// <summary>Matches scientific notation, and a long integer that has become a floating-point number.</summary>
    [GeneratedRegex(Start + @"\d(?:[.,]\d+)?[Ee]\+\d+|\d{5,}[.,]0+)$")]
    private static partial Regex FloatingPoint { get; }

    /// <summary>Spreadsheets keep 15 digits of a number, and replace the rest with zeros.</summary>
    [GeneratedRegex(Start + @"[1-9]\d{14}(?<zeros>0+))$")]
    private static partial Regex ZeroFilled { get; }

    /// <summary>Returns the problem and its fix, without quoting the cell; null if the cell looks intact.</summary>
    public static string? Check(string column, string cell)
    {
        if (SpreadsheetError.IsMatch(cell))
        {
            return "The cell contains a spreadsheet error or formula. Enter the value, or clear the cell.";
        }

        // A lookup returns 0 for an empty cell.
        if (NullMarker.IsMatch(cell) || (cell == "0" && column is "authorization" or "oauth.client_secret"))
        {
            return "The cell contains a marker for a missing value, such as NULL. Enter the value, or clear the cell.";
        }

        // A long list of 16-digit ids always has some that end in 0.
        var suspiciousZeros = column is "id" or "customer" ? 3 : 1;
        return FloatingPoint.IsMatch(cell) || ZeroFilled.Match(cell).Groups["zeros"].Length >= suspiciousZeros
            ? "The number looks rounded by a spreadsheet. Format the column as text, and enter the value again."
            : null;
    }
}
