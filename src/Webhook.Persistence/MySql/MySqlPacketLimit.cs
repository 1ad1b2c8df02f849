using System.Data.Common;
using LinqToDB.Data;

namespace Webhook.Persistence.MySql;

/// <summary>
/// Rejects a statement that exceeds <c>max_allowed_packet</c> before it is sent. The server would reset the connection, which
/// can look like a transient error, and every retry would fail in the same way.
/// </summary>
internal static class MySqlPacketLimit
{
    /// <summary>Smaller statements are not worth the extra round trip, since no server's default limit is this low.</summary>
    private const int MinCheckedBytes = 512 * 1024;

    /// <summary>An allowance for a value's quotes and separator, or for a whole number.</summary>
    private const int BytesPerValue = 24;

    /// <summary>The size with which Linux starts a socket's send buffer.</summary>
    private const int MinSendBufferBytes = 16 * 1024;

    /// <summary>Gives the driver's own timeout and cancellation time to end a statement first.</summary>
    private static readonly TimeSpan SendGracePeriod = TimeSpan.FromSeconds(3);

    /// <summary>Runs one idempotent statement, retrying on transient errors.</summary>
    /// <param name="database">The MySQL or MariaDB database.</param>
    /// <param name="statement">The statement's text.</param>
    /// <param name="values">Its parameters, which the driver inlines.</param>
    /// <param name="precondition">If given, runs first in the same transaction, and throws to prevent the statement.</param>
    /// <param name="cancellationToken">Cancels the statement and its retries.</param>
    /// <exception cref="StatementTooLargeException">The statement does not fit.</exception>
    public static Task ExecuteAsync(
        Database database, string statement, DataParameter[] values, Func<DataConnection, Task>? precondition,
        CancellationToken cancellationToken)
    {
        var bytes = statement.Length + values.Sum(static parameter => SizeOf(parameter.Value));
        var write = bytes < MinCheckedBytes && precondition is null
            ? database.ExecuteAsync(statement, values, cancellationToken)
            : database.RetryWriteAsync(_ => database.TransactAsync(CheckAndExecuteAsync, cancellationToken), cancellationToken);
        // The driver's timeout covers only reads. Sending to a silent server blocks for minutes once the socket's buffer is full.
        return bytes < MinSendBufferBytes ? write : write.WaitAsync(database.Timeout + SendGracePeriod, CancellationToken.None);

        async Task CheckAndExecuteAsync(DataConnection connection)
        {
            // Each connection keeps the limit that it was opened with.
            if (bytes >= MinCheckedBytes
                && bytes > await connection.ExecuteAsync<long>("SELECT @@max_allowed_packet", cancellationToken))
            {
                throw new StatementTooLargeException();
            }

            await (precondition?.Invoke(connection) ?? Task.CompletedTask);
            await connection.ExecuteAsync(statement, cancellationToken, values);
        }
    }

    // The driver escapes zeros, quotes and backslashes. Strings are ids and manifests, which need no escapes.
    private static long SizeOf(object? value) => BytesPerValue + value switch
    {
        byte[] bytes => (long)bytes.Length + bytes.AsSpan().CountAny("\0'\\"u8),
        string text => text.Length,
        _ => 0,
    };
}

/// <summary>A statement was not sent because it exceeds the server's <c>max_allowed_packet</c>.</summary>
internal sealed class StatementTooLargeException() : DbException("The statement exceeds the server's max_allowed_packet.");
