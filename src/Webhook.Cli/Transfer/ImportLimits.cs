using System.Globalization;

namespace Webhook.Cli.Transfer;

/// <summary>Bounds the memory for an import file. Its size does not, because a value of two bytes takes a hundred.</summary>
internal sealed record ImportLimits(int MaxRows)
{
    public const int MaxErrors = 10_000;

    /// <summary>A row can have the longest filter and transformation for 100 selected and 100 unselected types.</summary>
    public const int MaxLineLength = 2 * 1024 * 1024;

    /// <summary>As many as a spreadsheet has.</summary>
    public const int MaxColumns = 16_384;

    public static readonly ImportLimits Import = new(100_000);

    /// <summary>A recovery reads one export, which cannot be split.</summary>
    public static readonly ImportLimits Recovery = new(1_000_000);

    public int MaxValues => 40 * MaxRows;

    /// <summary>Leaves room for certificates, and for the million empty rows that a spreadsheet may save.</summary>
    public int MaxLines => 20 * MaxRows;

    public ImportFile TooManyRows(int line) => Exceeded(line, MaxRows, "subscriptions");

    public ImportFile TooManyValues(int line) => Exceeded(line, MaxValues, "values");

    public ImportFile TooManyLines(int line) => Exceeded(line, MaxLines, "lines");

    private static ImportFile Exceeded(int line, int limit, string what) => ImportFile.Invalid(
        line, string.Create(CultureInfo.InvariantCulture, $"The file has more than {limit:N0} {what}. Split the file."));
}
