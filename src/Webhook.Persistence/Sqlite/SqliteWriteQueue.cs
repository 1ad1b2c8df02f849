using Webhook.Persistence.Journal;

namespace Webhook.Persistence.Sqlite;

/// <summary>
/// Runs all journal and snapshot writes serially on one connection, because SQLite allows one writer at a time and drops a
/// connection's page cache when another connection writes. The driver blocks during fsync, so the queue has a dedicated thread.
/// The thread and the connection are released after <paramref name="idle"/> without a write.
/// </summary>
internal sealed class SqliteWriteQueue(Database database, TimeSpan idle)
{
    private readonly object _gate = new();

    /// <summary>
    /// Records have priority, because receipts wait for them. The pause after each batch keeps other writes from starving.
    /// </summary>
    private readonly Queue<Action> _records = [];
    private readonly Queue<Action> _others = [];
    private bool _isRunning;
    private SqliteWriter? _writer;

    /// <summary>Queues an atomic insert.</summary>
    /// <param name="records">The records to insert.</param>
    /// <param name="breaksConnection">Whether an error requires reopening the connection.</param>
    /// <param name="required">Records that must already exist.</param>
    public Task InsertAsync(
        IReadOnlyList<SerializedRecord> records, Func<Exception, bool> breaksConnection,
        params IReadOnlyList<RecordKey> required) =>
        EnqueueAsync(_records, () => Write(writer => writer.Write(records, required), breaksConnection));

    /// <summary>Runs <paramref name="write"/> once no records are pending, unless it is cancelled before it starts.</summary>
    public Task RunAsync(Action<SqliteWriter> write, CancellationToken cancellation) => EnqueueAsync(_others, () =>
    {
        cancellation.ThrowIfCancellationRequested();
        Write(write, static _ => true);
    });

    /// <summary>Closes the connection after all pending writes. A later write reopens it.</summary>
    public Task CloseAsync() => EnqueueAsync(_others, Close);

    private Task EnqueueAsync(Queue<Action> queue, Action work)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            if (!_isRunning)
            {
                // Start the thread first: if that fails, a queued item would wait forever.
                new Thread(Run) { IsBackground = true, Name = "SQLite writer" }.UnsafeStart();
                _isRunning = true;
            }

            queue.Enqueue(() =>
            {
                try
                {
                    work();
                    done.SetResult();
                }
                catch (Exception e)
                {
                    done.SetException(e);
                }
            });
            Monitor.Pulse(_gate);
        }

        return done.Task;
    }

    private void Run()
    {
        while (Next() is { } work)
        {
            work();
        }
    }

    private Action? Next()
    {
        lock (_gate)
        {
            if (IsEmpty && _writer is not null)
            {
                Monitor.Wait(_gate, idle);
                if (IsEmpty)
                {
                    _ = CloseAsync();
                }
            }

            _isRunning = _records.TryDequeue(out var work) || _others.TryDequeue(out work);
            return work;
        }
    }

    private bool IsEmpty => _records.Count == 0 && _others.Count == 0;

    private void Write(Action<SqliteWriter> write, Func<Exception, bool> breaksConnection)
    {
        database.CheckGuard();
        try
        {
            write(_writer ??= new SqliteWriter(database.OpenSqlite()));
            _writer.CheckFile(database.SqliteFile);
        }
        catch (Exception e) when (breaksConnection(e))
        {
            Close();
            throw;
        }
    }

    private void Close()
    {
        var writer = _writer;
        _writer = null;
        writer?.Dispose();
    }
}
