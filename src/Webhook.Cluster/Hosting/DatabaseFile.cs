using Webhook.Cluster.Hosting.Options;

namespace Webhook.Cluster.Hosting;

/// <summary>
/// Describes the SQLite file at startup. The path is logged because a node started from a different directory uses a different
/// file.
/// </summary>
/// <param name="path">The file's full path.</param>
/// <param name="isNew">Whether this startup creates the file.</param>
/// <param name="drive">The type of drive that holds the file.</param>
internal sealed partial class DatabaseFile(string path, bool isNew, DriveType drive)
{
    /// <summary>Inspects the file before it is opened. Returns null for a database server.</summary>
    public static DatabaseFile? Inspect(PersistenceOptions options) =>
        ConnectionStrings.FilePath(options) is { } file
            ? new DatabaseFile(file, !File.Exists(file), GetDriveType(Path.GetDirectoryName(file)))
            : null;

    /// <summary>Logs the file's path, and warns if the file is on a network share.</summary>
    public void Log(ILogger log)
    {
        if (isNew)
        {
            LogNew(log, path);
        }
        else
        {
            LogFound(log, path);
        }

        if (drive == DriveType.Network)
        {
            LogShare(log);
        }
    }

    /// <summary>Returns the drive type of the nearest existing ancestor folder.</summary>
    private static DriveType GetDriveType(string? folder)
    {
        while (folder is not null && !Directory.Exists(folder))
        {
            folder = Path.GetDirectoryName(folder);
        }

        try
        {
            return folder is null ? DriveType.Unknown : new DriveInfo(folder).DriveType;
        }
        catch (Exception e) when (e is ArgumentException or IOException or UnauthorizedAccessException)
        {
            return DriveType.Unknown;
        }
    }

    [LoggerMessage(LogLevel.Information, "Created SQLite database {File}")]
    private static partial void LogNew(ILogger log, string file);

    [LoggerMessage(LogLevel.Information, "Using SQLite database {File}")]
    private static partial void LogFound(ILogger log, string file);

    [LoggerMessage(
        LogLevel.Warning,
        "The SQLite database is on a network share, where locking and the write-ahead log are unreliable, so events can be "
            + "lost. Use a local disk or PostgreSQL"
    )]
    private static partial void LogShare(ILogger log);
}
