using System.Text.Json;
using System.Text.RegularExpressions;
using Webhook.Messages;

namespace Webhook.Cli.History;

/// <summary>
/// Detects an export that has doubled each backslash, which leaves valid JSON with garbled text. Only names and titles are
/// checked, because other fields can contain escapes on purpose.
/// </summary>
internal static partial class DoubledBackslashes
{
    /// <summary>Returns the error for a validated payload, or null.</summary>
    public static string? Check(ReadOnlySpan<byte> payload) =>
        payload.IndexOf(@"\\u"u8) < 0 ? null : Check(JsonElement.Parse(payload), path: "", isName: false);

    private static string? Check(JsonElement value, string path, bool isName) => value.ValueKind switch
    {
        JsonValueKind.Object => value.EnumerateObject()
            .Select(field => Check(field.Value, $"{path}.{ValueTexts.Printable(field.Name)}", NameField().IsMatch(field.Name)))
            .FirstOrDefault(error => error is not null),
        JsonValueKind.Array => value.EnumerateArray()
            .Select(item => Check(item, path, isName))
            .FirstOrDefault(error => error is not null),
        JsonValueKind.String when isName && UnicodeEscape().Match(value.GetString()!) is { Success: true } escape =>
            $"{path[1..]}: The text contains a literal {escape.Value}, so the export has probably doubled each backslash. "
                + @"Export again without psql's \copy, or with mysql --raw.",
        _ => null,
    };

    /// <summary>Also matches fields such as <c>course_title</c>, but no login, which can be <c>CORP\u123456</c>.</summary>
    [GeneratedRegex("((?<!(user|login|logon|account)[ _-]?)name|title)$", RegexOptions.IgnoreCase)]
    private static partial Regex NameField();

    [GeneratedRegex(@"\\u[0-9A-Fa-f]{4}")]
    private static partial Regex UnicodeEscape();
}
