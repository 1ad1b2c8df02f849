using Webhook.Persistence;

namespace Webhook.Cluster.Hosting.Options;

/// <summary>The <c>Webhook:Persistence</c> configuration section.</summary>
public sealed class PersistenceOptions
{
    /// <summary>
    /// The database type: one of <see cref="DatabaseProvider.All"/>, or a common alias such as <c>postgres</c>.
    /// </summary>
    public string Provider { get; set => field = DatabaseEngine.Normalize(value); } = DatabaseProvider.Sqlite;

    /// <summary>The connection string. For SQLite, the default is a file in <c>./data</c>.</summary>
    public string? ConnectionString { get; set; }

    /// <summary>Whether to accept a database server that does not sync each commit to its disk.</summary>
    public bool AllowLostCommits { get; set; }

    /// <summary>How long delivered events can be listed and replayed.</summary>
    public TimeSpan Retention { get; set; } = TimeSpan.FromDays(3);

    /// <summary>How long events appear in delivery statements.</summary>
    public TimeSpan Statement { get; set; } = TimeSpan.FromDays(90);

    /// <summary>How long the audit log is kept.</summary>
    public TimeSpan Audit { get; set; } = TimeSpan.FromDays(90);
}
