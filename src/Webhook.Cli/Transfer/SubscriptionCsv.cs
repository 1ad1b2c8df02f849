using System.Buffers;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using CsvHelper;
using CsvHelper.Configuration;
using Webhook.Domain;

namespace Webhook.Cli.Transfer;

/// <summary>Subscriptions as CSV. Columns have the API's field names, with a dot for nested fields.</summary>
internal static partial class SubscriptionCsv
{
    /// <summary>How far down the header may be.</summary>
    private const int MaxTitleRows = 50;

    /// <summary>Excel rejects a formula with a longer string.</summary>
    private const int MaxLiteralLength = 255;

    private static readonly string[] Exported =
    [
        "id", "callback_url", "max_in_flight", "transformation", "contact_email", "oauth.token_url", "oauth.client_id",
        "oauth.scope", "oauth.audience", "paused", "cancelled", "authorization_set", "secret_set", "headers_set",
        "oauth.client_secret_set",
    ];

    private static readonly SearchValues<char> Quoted = SearchValues.Create(",;\t\"\r\n");

    private static readonly string[] Secrets = ["authorization", "secret", "oauth.client_secret"];

    private static readonly Dictionary<string, string> Columns = Exported.Concat(Secrets).ToDictionary(Normalize);

    /// <summary>Spreadsheets save Booleans in the user's language.</summary>
    private static readonly string[] True = ["TRUE", "YES", "1", "WAHR", "VRAI", "VERDADERO", "VERDADEIRO", "VERO", "WAAR"];
    private static readonly string[] False = ["FALSE", "NO", "0", "FALSCH", "FAUX", "FALSO", "ONWAAR"];

    /// <summary>Matches a formula that keeps a cell as text, such as <c>="0012"</c>.</summary>
    [GeneratedRegex("^=(?:\"(?<part>(?:[^\"]|\"\")*)\"&?)+$")]
    private static partial Regex TextFormula { get; }

    /// <summary>Matches text that no spreadsheet takes for a formula, number or date: a URL, JSON or an email address.</summary>
    [GeneratedRegex(@"^(https?://|[{\[]|[A-Za-z]\S*@)")]
    private static partial Regex PlainText { get; }

    [GeneratedRegex(@"^headers?\s*[.:]\s*(.+)$", RegexOptions.IgnoreCase)]
    private static partial Regex HeaderColumn { get; }

    public static void Write(IEnumerable<JsonElement> subscriptions, TextWriter to)
    {
        using var csv = new CsvWriter(to, new CsvConfiguration(CultureInfo.InvariantCulture) { ShouldQuote = NeedsQuotes }, true);
        foreach (var cells in subscriptions.Select(s => Exported.Select(column => ToCell(s, column))).Prepend(Exported))
        {
            foreach (var cell in cells)
            {
                csv.WriteField(cell);
            }

            csv.NextRecord();
        }

        // A spreadsheet that splits at semicolons or tabs could otherwise find a formula inside a cell.
        static bool NeedsQuotes(ShouldQuoteArgs cell) => cell.Field.AsSpan().ContainsAny(Quoted);
    }

    public static ImportFile Read(string text)
    {
        string[] separators = text is ['s', 'e', 'p', '=', var named and not ('"' or '\r' or '\n'), ..]
            ? [$"{named}"]
            : [",", ";", "\t", "|"];
        foreach (var separator in separators)
        {
            // A title may contain the word "id" too, so take the row with the most column names.
            var header = Records(text, separator).Take(MaxTitleRows)
                .Where(record => record.Cells.Length > 1 && record.Cells.Any(cell => FindColumn(cell) == "id"))
                .OrderByDescending(record => record.Cells.Count(cell => FindColumn(cell) is not null))
                .FirstOrDefault();
            if (header is not null)
            {
                return Read(header, Records(text, separator).Where(record => record.Line > header.Line));
            }
        }

        return ImportFile.Invalid(1, "No header row was found. The file needs column names, such as id and callback_url.");
    }

    private static ImportFile Read(Record header, IEnumerable<Record> records)
    {
        var columns = Array.ConvertAll(header.Cells, FindColumn);
        var (rows, errors) = (new List<ImportRow>(), new List<ImportError>());
        foreach (var (i, name) in header.Cells.Index().Where(cell => cell.Item.Length > 0))
        {
            if (columns[i] is null)
            {
                errors.Add(new(
                    header.Line,
                    $"Unknown column \"{name}\". Remove it, or use one of: "
                        + $"{string.Join(", ", Columns.Values.Where(c => !c.EndsWith("_set", StringComparison.Ordinal)))}, "
                        + "headers.NAME."));
            }
            else if (columns.Take(i).Contains(columns[i], StringComparer.OrdinalIgnoreCase))
            {
                errors.Add(new(header.Line, $"The column {columns[i]} appears twice."));
            }
        }

        foreach (var (line, cells) in records.Where(record => record.Cells.Any(cell => cell.Length > 0)))
        {
            var fields = new JsonObject();
            foreach (var (i, cell) in cells.Index().Where(cell => cell.Item.Length > 0))
            {
                if (columns.ElementAtOrDefault(i) is { } column)
                {
                    var path = column.Split('.', 2);
                    (path.Length == 1 ? fields : fields[path[0]] ??= new JsonObject())[path[^1]] = ToValue(column, cell);
                }
                else if (string.IsNullOrEmpty(header.Cells.ElementAtOrDefault(i)))
                {
                    errors.Add(new(line, $"Cell {i + 1} has no column name. Put a value in quotes if it contains a separator."));
                }
            }

            rows.Add(new ImportRow(line, fields));
        }

        return new ImportFile(rows, errors);
    }

    private static IEnumerable<Record> Records(string text, string separator)
    {
        var format = new CsvConfiguration(CultureInfo.InvariantCulture)
        {
            Delimiter = separator,
            IgnoreBlankLines = false,
            TrimOptions = TrimOptions.Trim,
            // Quotes inside an unquoted cell are part of its value, as in Token token="abc".
            BadDataFound = null,
        };
        using var parser = new CsvParser(new StringReader(text), format);
        for (var line = 1; parser.Read(); line = parser.RawRow + 1)
        {
            yield return new Record(line, Array.ConvertAll(parser.Record!, FromCell));
        }
    }

    private static string Normalize(string name) => string.Concat(name.Where(char.IsLetterOrDigit)).ToUpperInvariant();

    private static string? FindColumn(string name) =>
        Normalize(name) is "SUBSCRIPTION" or "SUBSCRIPTIONID" ? "id"
        : HeaderColumn.Match(name) is { Success: true } header ? $"headers.{header.Groups[1].Value}"
        : Columns.GetValueOrDefault(Normalize(name));

    /// <summary>A cell of the wrong type stays text, and is rejected later like the same value in JSON.</summary>
    private static JsonNode ToValue(string column, string cell) => column switch
    {
        // Spreadsheet users keep a number as text with a leading apostrophe.
        "id" => cell.TrimStart('\''),
        "max_in_flight" when int.TryParse(
            cell.Replace(',', '.'), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number) => number,
        "headers_set" => new JsonArray(
            [.. cell.Split([' ', ','], StringSplitOptions.RemoveEmptyEntries).Select(name => (JsonNode)name)]),
        "paused" or "cancelled" or "authorization_set" or "secret_set" or "oauth.client_secret_set"
            when True.Concat(False).Contains(cell.ToUpperInvariant()) => True.Contains(cell.ToUpperInvariant()),
        _ => cell,
    };

    private static string FromCell(string cell) => InvisibleCharacters.Trim(
        TextFormula.Match(cell) is { Success: true } formula
            ? string.Concat(formula.Groups["part"].Captures.Select(p => p.Value.Replace("\"\"", "\"", StringComparison.Ordinal)))
            : cell);

    private static string ToCell(JsonElement subscription, string column)
    {
        var value = column.Split('.').Aggregate(
            subscription,
            (parent, name) => parent.ValueKind == JsonValueKind.Object && parent.TryGetProperty(name, out var v) ? v : default);
        return value.ValueKind switch
        {
            JsonValueKind.Undefined or JsonValueKind.Null => "",
            JsonValueKind.String => AsText(value.GetString()!),
            JsonValueKind.Array => AsText(string.Join(' ', value.EnumerateArray())),
            _ => value.GetRawText(),
        };
    }

    /// <summary>Even in quotes, spreadsheets would read 0012 as a number, mar-12 as a date and @a as a formula.</summary>
    private static string AsText(string text) =>
        text.Length == 0 || PlainText.IsMatch(text)
            ? text
            : "=" + string.Join('&', text.EnumerateRunes().Chunk(MaxLiteralLength / 2)
                .Select(part => $"\"{string.Concat(part).Replace("\"", "\"\"", StringComparison.Ordinal)}\""));

    private sealed record Record(int Line, string[] Cells);
}
