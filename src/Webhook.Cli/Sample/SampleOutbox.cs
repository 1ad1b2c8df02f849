using Microsoft.Data.Sqlite;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Cli.Sample;

/// <summary>What a service does that has an outbox: the database is its own, and this is its transaction.</summary>
internal sealed class SampleOutbox : IAsyncDisposable
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(100);

    private readonly string _connectionString;
    private readonly ServiceProvider _services;

    private SampleOutbox(string file, ILessonEventSender sender)
    {
        _connectionString = new SqliteConnectionStringBuilder { DataSource = file }.ConnectionString;
        _services = new ServiceCollection()
            .AddLogging(log => log.AddSimpleConsole().SetMinimumLevel(LogLevel.Warning))
            .Configure<Microsoft.Extensions.Logging.Console.ConsoleLoggerOptions>(o =>
                o.LogToStandardErrorThreshold = LogLevel.Trace)
            .AddSingleton(sender)
            .AddLessonOutbox(() => new SqliteConnection(_connectionString))
            .BuildServiceProvider();
    }

    private LessonOutbox Outbox => _services.GetRequiredService<LessonOutbox>();

    private IHostedService HandOver => _services.GetRequiredService<IHostedService>();

    public static async Task<SampleOutbox> StartAsync(string file, ILessonEventSender sender, CancellationToken cancellation)
    {
        var outbox = new SampleOutbox(file, sender);
        await outbox.Outbox.CreateTableAsync(cancellation);
        await outbox.HandOver.StartAsync(cancellation);
        return outbox;
    }

    public async Task AddAsync(LessonCompleted lesson, CancellationToken cancellation)
    {
        await using var connection = new SqliteConnection(_connectionString);
        await connection.OpenAsync(cancellation);
        await using var transaction = await connection.BeginTransactionAsync(cancellation);
        // A service completes the lesson here, in the same transaction.
        await Outbox.AddAsync(lesson, transaction, cancellation);
        await transaction.CommitAsync(cancellation);
        SampleSender.Print(lesson.SubscriptionId, lesson.EventId, "committed");
    }

    /// <summary>Waits until the cluster has all events.</summary>
    public async Task UntilEmptyAsync(CancellationToken cancellation)
    {
        await using var connection = new SqliteConnection(_connectionString);
        await connection.OpenAsync(cancellation);
        await using var command = connection.CreateCommand();
        command.CommandText = "SELECT count(*) FROM lesson_outbox WHERE expires_at IS NULL";
        while ((long)(await command.ExecuteScalarAsync(cancellation))! > 0)
        {
            await Task.Delay(LookInterval, cancellation);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await HandOver.StopAsync(CancellationToken.None);
        await _services.DisposeAsync();
    }
}
