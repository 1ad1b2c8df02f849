using Spectre.Console;

namespace Webhook.Cli;

/// <summary>
/// A table with aligned columns on a terminal, and tab-separated values elsewhere. Cells are never wrapped within a column: a
/// cell that does not fit is printed below its row, unless it is empty or zero.
/// </summary>
/// <param name="columns">The column names.</param>
/// <param name="rows">The cells, with control characters already escaped.</param>
internal sealed class TextTable(string[] columns, IReadOnlyList<string[]> rows)
{
    private readonly int[] _widths =
        [.. columns.Select((_, column) => rows.Append(columns).Max(row => row[column].GetCellWidth()))];

    public int Count => rows.Count;

    /// <summary>Whether every row fits on one line.</summary>
    public bool Fits => TextLayout.IsRedirected || WidthOf(UsedColumns(), _widths) <= TextLayout.Width;

    public void Print()
    {
        if (TextLayout.IsRedirected)
        {
            foreach (var row in rows.Prepend(columns))
            {
                Console.WriteLine(string.Join('\t', row));
            }

            return;
        }

        var shown = ChooseColumns();
        Console.WriteLine(Line(columns, shown));
        Console.WriteLine(new string('─', Math.Min(WidthOf(shown, _widths), TextLayout.Width)));
        foreach (var row in rows)
        {
            var inline = shown.Count == 1 || Line(row, shown).GetCellWidth() <= TextLayout.Width ? shown : shown[..^1];
            Console.WriteLine(Line(row, inline));
            foreach (var column in Enumerable.Range(0, row.Length).Except(inline).Where(column => !IsBlank(row[column])))
            {
                TextLayout.PrintWrapped($"{TextLayout.Gap}{columns[column]}: ", row[column]);
            }
        }
    }

    private static bool IsBlank(string cell) => cell is "" or "0";

    private static int WidthOf(List<int> shown, int[] widths) =>
        shown.Sum(column => widths[column]) + (TextLayout.Gap.Length * (shown.Count - 1));

    /// <summary>Removes columns until the rest fit: empty columns, the last column, then wide or sparse columns.</summary>
    private List<int> ChooseColumns()
    {
        List<int> shown = [.. Enumerable.Range(0, columns.Length)];
        if (WidthOf(shown, _widths) > TextLayout.Width)
        {
            shown = UsedColumns();
        }

        // The last column needs room only for its name, because its cells can move below their rows individually.
        var last = shown[^1];
        int[] needed = [.. _widths];
        needed[last] = columns[last].Length;
        while (shown.Count > 1 && WidthOf(shown, needed) > TextLayout.Width)
        {
            shown.Remove(shown.Skip(1).MinBy(column => column == last ? 0 : (double)CountCells(column) / _widths[column]));
        }

        return shown;
    }

    private List<int> UsedColumns() =>
        [.. Enumerable.Range(0, columns.Length).Where(column => column == 0 || CountCells(column) > 0)];

    private int CountCells(int column) => rows.Count(row => row[column].Length > 0);

    private string Line(string[] cells, List<int> shown) =>
        string.Join(
            TextLayout.Gap,
            shown.Select(column => cells[column] + new string(' ', _widths[column] - cells[column].GetCellWidth()))).TrimEnd();
}
