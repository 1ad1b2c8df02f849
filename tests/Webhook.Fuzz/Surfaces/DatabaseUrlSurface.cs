using System.Data.Common;
using System.Text;
using Webhook.Cli;

namespace Webhook.Fuzz.Surfaces;

/// <summary>Text as a database URL, and as the password in such a URL. No driver sees the result.</summary>
internal sealed class DatabaseUrlSurface : Surface
{
    public override void Try(byte[] input)
    {
        var text = Encoding.UTF8.GetString(input);
        _ = Convert(text);

        // .NET's connection string builder drops a final line feed, like the one that ends a password file.
        text = text.TrimEnd('\n');
        if (text.Length > 0 && Convert($"postgres://relay:{Uri.EscapeDataString(text)}@db.example/lessons") is { } settings)
        {
            Promise(settings.Count == 4 && (string)settings["Password"] == text, "A password is unchanged, and adds no setting.");
        }
    }

    private static DbConnectionStringBuilder? Convert(string text)
    {
        DatabaseUrl? url;
        try
        {
            url = DatabaseUrl.Parse(text, _ => null);
        }
        catch (InvalidSettingsException)
        {
            return null;
        }
        catch (ArgumentException) when (Uri.UnescapeDataString(text).Contains('\0', StringComparison.Ordinal))
        {
            // A connection string cannot contain NUL. OutboxConnection reports this exception as an invalid database.
            return null;
        }

        return url is null ? null : new DbConnectionStringBuilder { ConnectionString = url.ConnectionString };
    }
}
