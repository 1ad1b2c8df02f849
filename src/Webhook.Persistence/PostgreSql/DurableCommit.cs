using System.Data.Common;
using LinqToDB;
using LinqToDB.Data;
using Npgsql;

namespace Webhook.Persistence.PostgreSql;

/// <summary>
/// Makes a successful commit mean that the transaction is on disk, and on the synchronous standby if there is one. A write
/// transaction selects <see cref="Settings"/> along with its statements, and an instance watches its commit.
/// </summary>
internal sealed class DurableCommit : IDisposable
{
    /// <summary>
    /// A select list. The server evaluates it in every transaction, because a reload changes the settings of open sessions. Both
    /// settings end with the transaction, because a pooler shares the session with other clients.
    /// </summary>
    /// <remarks>
    /// Only <c>remote_apply</c> is stronger than <c>on</c>. A higher <c>client_min_messages</c> would hide the warning that
    /// <see cref="ThrowIfUnconfirmed"/> needs.
    /// </remarks>
    public const string Settings = """
        set_config('synchronous_commit',
          CASE current_setting('synchronous_commit') WHEN 'remote_apply' THEN 'remote_apply' ELSE 'on' END, true),
        set_config('client_min_messages', 'warning', true)
        """;

    private readonly NpgsqlConnection? _connection;
    private bool _wasWarned;

    public DurableCommit(NpgsqlConnection? connection)
    {
        _connection = connection;
        _connection?.Notice += OnNotice;
    }

    /// <summary>
    /// Call this after the commit. If a timeout or an administrator cancels the wait for a standby, the server reports success
    /// and only sends a warning.
    /// </summary>
    /// <exception cref="UnconfirmedCommitException">The standby may lack the transaction.</exception>
    public void ThrowIfUnconfirmed()
    {
        if (_wasWarned)
        {
            throw new UnconfirmedCommitException();
        }
    }

    public void Dispose() => _connection?.Notice -= OnNotice;

    private void OnNotice(object sender, NpgsqlNoticeEventArgs e) => _wasWarned |= e.Notice.InvariantSeverity == "WARNING";
}

/// <summary>A linq2db connection that watches each of its commits with a <see cref="DurableCommit"/>.</summary>
internal sealed class DurableConnection(DataOptions options) : DataConnection(options)
{
    public override void CommitTransaction()
    {
        using var commit = new DurableCommit(Transaction?.Connection as NpgsqlConnection);
        base.CommitTransaction();
        commit.ThrowIfUnconfirmed();
    }

    public override async Task CommitTransactionAsync(CancellationToken cancellationToken = default)
    {
        using var commit = new DurableCommit(Transaction?.Connection as NpgsqlConnection);
        await base.CommitTransactionAsync(cancellationToken);
        commit.ThrowIfUnconfirmed();
    }
}

/// <summary>
/// A transaction is committed on the primary, but perhaps not on the synchronous standby. Not transient: a retry that finds
/// nothing left to change would succeed without waiting for the standby.
/// </summary>
internal sealed class UnconfirmedCommitException() : DbException("A synchronous standby did not confirm the commit.");
