using System.CommandLine;
using System.Data;
using System.Data.Common;
using System.Diagnostics;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Webhook.Chaos.Endpoints;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Chaos.Ledger;

/// <summary>What a sender commits besides lessons.</summary>
internal enum SentTypes
{
    None,

    /// <summary>Every tenth event is followed by one of a type that nobody has selected.</summary>
    Unselected,

    /// <summary>In addition, every third event has the selected type. The sender's subscriptions need a list.</summary>
    All,
}

/// <summary>
/// A service that commits lessons to its outbox at a steady rate, even while the cluster is down. When its standard input ends,
/// it drains the outbox and exits.
/// </summary>
internal static class SenderCommand
{
    public const string Name = "sender";
    public const string LedgerFile = "ledger.tsv";

    /// <summary>
    /// A subscription pauses while this many events lack a receipt. The outbox sends one event per round trip, so on an overloaded
    /// machine its backlog would grow without limit.
    /// </summary>
    private const int MaxUnsent = 50;

    public static Command Create()
    {
        var contacts = new Option<string[]>("--contact") { AllowMultipleArgumentsPerToken = true, Required = true };
        var subscriptions = new Option<string[]>("--subscription") { AllowMultipleArgumentsPerToken = true, Required = true };
        var host = new Option<string>("--host") { Required = true };
        var folder = new Option<string>("--folder") { Required = true };
        var every = new Option<int>("--every-ms") { Required = true };
        var types = new Option<SentTypes>("--types") { Required = true };
        var command = new Command(Name, "Runs one of a chaos run's senders")
        {
            contacts, subscriptions, host, folder, every, types,
        };
        command.Hidden = true;
        command.SetAction((parsed, _) => RunAsync(
            new LessonEventSenderOptions { ContactPoints = parsed.GetRequiredValue(contacts), HostName = parsed.GetRequiredValue(host) },
            parsed.GetRequiredValue(subscriptions),
            parsed.GetRequiredValue(folder),
            TimeSpan.FromMilliseconds(parsed.GetRequiredValue(every)),
            parsed.GetRequiredValue(types)));
        return command;
    }

    /// <summary>Whether the event with this number is typed, if its sender has <see cref="SentTypes.All"/>.</summary>
    public static bool MayBeTyped(long number) => number % 3 == 1;

    private static async Task<int> RunAsync(
        LessonEventSenderOptions cluster, string[] subscriptions, string folder, TimeSpan every, SentTypes types)
    {
        await using var ledger = TextWriter.Synchronized(new StreamWriter(Path.Combine(folder, LedgerFile)) { AutoFlush = true });
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddSimpleConsole(console => (console.SingleLine, console.TimestampFormat) = (true, "HH:mm:ss.fff "));
        builder.Services
            .AddSingleton(services => new RecordingSender(services.GetRequiredService<LessonEventSender>(), ledger))
            .AddSingleton<ILessonEventSender>(services => services.GetRequiredService<RecordingSender>())
            .AddLessonEventSender(cluster)
            .AddLessonOutbox(() => Connect(folder), options => options.KeepAccepted = TimeSpan.FromDays(2));
        using var service = builder.Build();
        var outbox = service.Services.GetRequiredService<LessonOutbox>();
        await outbox.CreateTableAsync();
        await service.StartAsync();

        await using var connection = Connect(folder);
        await connection.OpenAsync();
        using var stop = new CancellationTokenSource();
        var sender = service.Services.GetRequiredService<RecordingSender>();
        var committing = Task.Run(
            () => CommitLessonsAsync(outbox, sender, connection, ledger, subscriptions, every, types, stop.Token));
        await Console.In.ReadToEndAsync();
        await stop.CancelAsync();
        await committing;
        await DrainAsync(connection);
        await service.StopAsync();
        return 0;
    }

    /// <summary>Serves the subscriptions in turn. After the stop, each gets one more event, because only new data ends a suspension.</summary>
    private static async Task CommitLessonsAsync(
        LessonOutbox outbox, RecordingSender sender, SqliteConnection connection, TextWriter ledger, string[] subscriptions,
        TimeSpan every, SentTypes types, CancellationToken stop)
    {
        var watch = Stopwatch.StartNew();
        var numbers = new long[subscriptions.Length];
        for (var (round, isLast) = (0L, false); !isLast; round++)
        {
            isLast = stop.IsCancellationRequested;
            foreach (var (i, subscription) in subscriptions.Index())
            {
                var delay = (every * (round + ((double)i / subscriptions.Length))) - watch.Elapsed;
                await Task.Delay(delay > TimeSpan.Zero ? delay : TimeSpan.Zero, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!isLast && numbers[i] - sender.LastReceipt(subscription) > MaxUnsent)
                {
                    continue;
                }

                var number = numbers[i]++;
                var eventId = LedgerEntry.IdOf(number);
                await using var transaction = await connection.BeginTransactionAsync(CancellationToken.None);
                await AddAsync(outbox, transaction, subscription, number, types);
                await transaction.CommitAsync(CancellationToken.None);
                ledger.WriteLine(new LedgerEntry(DateTimeOffset.UtcNow, subscription, eventId, LedgerEntry.Committed, TimeSpan.Zero).ToLine());
            }
        }
    }

    private static async Task AddAsync(
        LessonOutbox outbox, DbTransaction transaction, string subscription, long number, SentTypes types)
    {
        var eventId = LedgerEntry.IdOf(number);
        var now = DateTimeOffset.UtcNow;
        if (types == SentTypes.All && MayBeTyped(number))
        {
            var typed = PostIntegrityCheck.CreateTyped(subscription, eventId, PostIntegrityCheck.SelectedType, now);
            await outbox.AddEventAsync(typed, transaction);
        }
        else
        {
            await outbox.AddAsync(PostIntegrityCheck.CreateLesson(subscription, eventId, now), transaction);
        }

        if (types != SentTypes.None && number % 10 == 9)
        {
            var id = $"{RecordingSender.UnselectedPrefix}{number}";
            var unselected = PostIntegrityCheck.CreateTyped(subscription, id, PostIntegrityCheck.UnselectedType, now);
            await outbox.AddEventAsync(unselected, transaction);
        }
    }

    private static async Task DrainAsync(SqliteConnection connection)
    {
        await using var unsent = new SqliteCommand("SELECT COUNT(*) FROM lesson_outbox WHERE expires_at IS NULL", connection);
        // The run kills this process if draining takes too long.
        while (await unsent.ExecuteScalarAsync() is not 0L)
        {
            await Task.Delay(100);
        }
    }

    private static SqliteConnection Connect(string folder)
    {
        var connection = new SqliteConnection($"Data Source={Path.Combine(folder, "outbox.db")}");
        connection.StateChange += (_, change) =>
        {
            if (change.CurrentState == ConnectionState.Open)
            {
                // No fault hits the service's database, so it need not compete with PostgreSQL for the disk.
                using var pragmas = new SqliteCommand("PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF", connection);
                pragmas.ExecuteNonQuery();
            }
        };
        return connection;
    }
}
