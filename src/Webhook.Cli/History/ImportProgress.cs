using System.Diagnostics;
using System.Globalization;

namespace Webhook.Cli.History;

/// <summary>Counts an import's lines, and prints the counts every few seconds.</summary>
internal sealed class ImportProgress(HistoryFile file)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private long _printedAt = Stopwatch.GetTimestamp();

    /// <summary>In a dry run, the valid lines.</summary>
    public long Accepted { get; set; }

    public long Duplicates { get; set; }

    public long Rejected { get; set; }

    public bool IsEmpty => Accepted + Duplicates + Rejected == 0;

    /// <param name="nextLine">The line from which a killed import can continue.</param>
    /// <param name="status">Returns what follows the position.</param>
    public void PrintIfDue(long nextLine, Func<string> status)
    {
        if (Stopwatch.GetElapsedTime(_printedAt) >= Interval)
        {
            _printedAt = Stopwatch.GetTimestamp();
            // The file has been read up to one batch further.
            var percent = file.Percent is { } read ? $" ({read * nextLine / file.NextLine} %)" : "";
            Console.Error.WriteLine(TerminalText.Escape($"Line {nextLine}{percent}: {status()}"));
        }
    }

    public string DescribeDryRun() => string.Create(CultureInfo.InvariantCulture, $"{Accepted:N0} valid, {Rejected:N0} invalid");

    public string Describe() =>
        string.Create(CultureInfo.InvariantCulture, $"{Accepted:N0} accepted, {Duplicates:N0} duplicate, {Rejected:N0} rejected");
}
