using Microsoft.Extensions.Logging.Testing;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Hosting.Options;

namespace Webhook.Tests.Hosting;

public sealed class DatabaseFileTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly FakeLogger _log = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Startup_logs_the_full_database_path_and_whether_the_file_is_new()
    {
        var relative = Path.GetRelativePath(Environment.CurrentDirectory, _folder.File);
        var options = new PersistenceOptions { ConnectionString = $"Data Source={relative}" };
        DatabaseFile.Inspect(options)!.Log(_log);
        _folder.OpenDatabase();
        DatabaseFile.Inspect(options)!.Log(_log);
        Assert.Equal(
            [$"Created SQLite database {_folder.File}", $"Using SQLite database {_folder.File}"],
            _log.Collector.GetSnapshot().Select(line => line.Message));
    }

    [Fact]
    public void Database_on_a_network_share_causes_a_warning()
    {
        new DatabaseFile("/share/webhook.db", isNew: false, DriveType.Network).Log(_log);
        Assert.Contains("on a network share", _log.LatestRecord.Message, StringComparison.Ordinal);
    }
}
