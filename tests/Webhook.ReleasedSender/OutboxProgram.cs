using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Webhook.Messages;
using Webhook.Outbox;
using Webhook.Tests;

namespace Webhook.ReleasedSender;

/// <summary>Commits an event to an SQLite outbox for each input line. Without contact points, the events stay there.</summary>
internal static class OutboxProgram
{
    public static async Task RunAsync(string file, string[] contactPoints)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddLessonEventSender(new LessonEventSenderOptions { ContactPoints = contactPoints });
        builder.Services.AddLessonOutbox(Connect);
        using var host = builder.Build();
        var outbox = host.Services.GetRequiredService<LessonOutbox>();
        await outbox.CreateTableAsync();
        if (contactPoints.Length > 0)
        {
            await host.StartAsync();
        }

        while (await Console.In.ReadLineAsync() is { } line)
        {
            var words = line.Split(' ');
            await using var connection = Connect();
            await connection.OpenAsync();
            await using var transaction = await connection.BeginTransactionAsync();
            await outbox.AddAsync(Lessons.Sample(words[0], words[1]), transaction);
            await transaction.CommitAsync();
            Console.WriteLine($"{line} Committed");
        }

        await host.StopAsync();

        SqliteConnection Connect() => new($"Data Source={file}");
    }
}
