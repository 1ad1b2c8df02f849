using System.Data.Common;

namespace Webhook.Tests.Documentation;

internal static class SampleDatabase
{
    /// <summary>Returns the URL of an empty database.</summary>
    public static async Task<string> NewDatabaseAsync(string scheme, TempFolder folder)
    {
        if (scheme == "sqlite")
        {
            await File.WriteAllBytesAsync(folder.File, []);
            return $"sqlite:{folder.File}";
        }

        var empty = await (scheme == "mysql2" ? new SharedMariaDb().NewDatabaseAsync() : new SharedPostgres().NewDatabaseAsync());
        var settings = new DbConnectionStringBuilder { ConnectionString = empty.ConnectionString };
        return $"{scheme}://{Get("Username")}{Get("User ID")}:{Get("Password")}@127.0.0.1:{Get("Port")}/{Get("Database")}";

        object? Get(string keyword) => settings.TryGetValue(keyword, out var value) ? value : null;
    }
}
