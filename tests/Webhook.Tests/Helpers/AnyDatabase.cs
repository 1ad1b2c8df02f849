using Webhook.Persistence;

namespace Webhook.Tests;

internal static class AnyDatabase
{
    /// <summary>Opens a new database with only the journal's tables. A SQLite file goes into <paramref name="folder"/>.</summary>
    public static async Task<Database> OpenAsync(string provider, TempFolder folder)
    {
        var database = await OpenEmptyAsync(provider, folder);
        await DatabaseSchema.CreateAsync(database, []);
        return database;
    }

    public static async Task<Database> OpenEmptyAsync(string provider, TempFolder folder) =>
        Database.Open(provider, (await EmptyDatabase.CreateAsync(provider, folder)).ConnectionString);
}
