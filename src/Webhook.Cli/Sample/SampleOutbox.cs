using Microsoft.Data.Sqlite;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Cli.Sample;

/// <summary>Shows how a service uses the transactional outbox with its own database and transaction.</summary>
internal sealed class SampleOutbox : IAsyncDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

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

    private IHostedService Dispatcher => _services.GetRequiredService<IHostedService>();

    public static async Task<SampleOutbox> StartAsync(string file, ILessonEventSender sender, CancellationToken cancellation)
    {
        var outbox = new SampleOutbox(file, sender);
        await outbox.Outbox.CreateTableAsync(cancellation);
        await outbox.Dispatcher.StartAsync(cancellation);
        return outbox;
    }

    public async Task AddAsync(LessonCompleted lesson, CancellationToken cancellation)
    {
        await using var connection = new SqliteConnection(_connectionString);
        await connection.OpenAsync(cancellation);
        await using var transaction = await connection.BeginTransactionAsync(cancellation);
        // A real service would record the completed lesson here, in the same transaction.
        await Outbox.AddAsync(lesson, transaction, cancellation);
        await transaction.CommitAsync(cancellation);
        SampleSender.Print(lesson.SubscriptionId, lesson.EventId, "committed");
    }

    /// <summary>Waits until the outbox has sent every event to the cluster.</summary>
    public async Task WaitUntilEmptyAsync(CancellationToken cancellation)
    {
        await using var connection = new SqliteConnection(_connectionString);
        await connection.OpenAsync(cancellation);
        await using var command = connection.CreateCommand();
        command.CommandText = "SELECT count(*) FROM lesson_outbox WHERE expires_at IS NULL";
        while ((long)(await command.ExecuteScalarAsync(cancellation))! > 0)
        {
            await Task.Delay(PollInterval, cancellation);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Dispatcher.StopAsync(CancellationToken.None);
        await _services.DisposeAsync();
    }
}
