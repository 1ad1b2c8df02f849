using Webhook.Persistence;

namespace Webhook.Tests;

internal static class TempDatabase
{
    /// <summary>Opens the folder's SQLite file.</summary>
    public static Database OpenDatabase(this TempFolder folder) => Database.Open(DatabaseProvider.Sqlite, $"Data Source={folder.File}");
}
