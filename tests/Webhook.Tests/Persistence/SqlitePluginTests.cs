using Webhook.Persistence;

namespace Webhook.Tests.Persistence;

/// <summary>The plugins on an SQLite file.</summary>
public sealed class SqlitePluginTests : LibraryTablesSpec, IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    protected override Task<Database> NewDatabaseAsync() => Task.FromResult(_folder.OpenDatabase());
}
