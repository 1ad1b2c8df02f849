using System.Data;
using System.Data.Common;
using System.Globalization;
using System.Text;
using Npgsql;

namespace Webhook.Persistence.PostgreSql;

/// <summary>
/// Replaces characters that a database cannot store: NUL, and those outside an encoding other than UTF-8. The server would
/// otherwise reject the whole statement, including all other rows.
/// </summary>
internal static class TextSanitizer
{
    private static readonly IdnMapping HostNames = new() { UseStd3AsciiRules = true };

    public static void Sanitize(DbConnection? connection, DbParameterCollection parameters)
    {
        if (connection is not NpgsqlConnection { State: ConnectionState.Open } open)
        {
            return;
        }

        var encoding = GetServerEncoding(open.PostgresParameters.GetValueOrDefault("server_encoding"));
        foreach (DbParameter parameter in parameters)
        {
            if (parameter.Value is string text && (encoding is not null || text.Contains('\0')))
            {
                parameter.Value = Sanitize(text.Replace('\0', '?'), encoding ?? Encoding.UTF8);
            }
            else if (encoding is not null && parameter.Value is string?[] texts)
            {
                parameter.Value = Array.ConvertAll(texts, item => item is null ? null : Sanitize(item, encoding));
            }
        }
    }

    /// <summary>
    /// Returns <paramref name="text"/> unchanged if <paramref name="encoding"/> can represent it. Otherwise converts a host
    /// name to Punycode, and replaces the unsupported characters of other text with question marks.
    /// </summary>
    internal static string Sanitize(string text, Encoding encoding)
    {
        var stored = encoding.GetString(encoding.GetBytes(text));
        if (stored == text)
        {
            return text;
        }

        try
        {
            return HostNames.GetAscii(text);
        }
        catch (ArgumentException)
        {
            return stored;
        }
    }

    /// <summary>Returns null if the database can store any text. Uncommon encodings fall back to ASCII.</summary>
    private static Encoding? GetServerEncoding(string? name) =>
        name switch
        {
            null or "UTF8" or "SQL_ASCII" => null,
            "LATIN1" => Encoding.Latin1,
            "WIN1250" or "WIN1251" or "WIN1252" => CodePagesEncodingProvider.Instance.GetEncoding(
                int.Parse(name.AsSpan("WIN".Length), CultureInfo.InvariantCulture)),
            _ => Encoding.ASCII,
        };
}
