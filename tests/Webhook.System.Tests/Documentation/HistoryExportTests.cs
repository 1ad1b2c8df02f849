using System.Text.Json;
using Webhook.Cli;
using Webhook.Cli.History;
using Webhook.Harness.Databases;
using Webhook.Outbox;
using Webhook.Tests.Outbox;

namespace Webhook.Tests.Documentation;

/// <summary>Runs the manual's exports of past results, and reads their files as the import does.</summary>
public sealed class HistoryExportTests
{
    private const string Name = "Zoë \"Z\" O'Neil \\ CORP\\nina\t😀";

    [Theory]
    [InlineData("postgres", "PGCLIENTENCODING=UTF8 psql")]
    [InlineData("mysql2", "mysql")]
    public async Task Export_keeps_names_intact_and_ends_before_the_first_live_result(string scheme, string start)
    {
        using var folder = new TempFolder();
        using var shell = new OperatorShell();
        var url = await SampleDatabase.NewDatabaseAsync(scheme, folder);
        await FillAsync(new ServiceDatabase(OutboxConnection.Parse(url).Create), isMySql: scheme == "mysql2");
        var server = new Uri(url);
        var login = server.UserInfo.Split(':');
        shell.Variables["PGHOST"] = server.Host;
        shell.Variables["PGPORT"] = $"{server.Port}";
        shell.Variables["PGUSER"] = login[0];
        shell.Variables["PGPASSWORD"] = login[1];
        await File.WriteAllTextAsync(
            Path.Combine(shell.Folder, ".my.cnf"),
            $"[client]\nhost={server.Host}\nport={server.Port}\nuser={login[0]}\npassword={login[1]}\n");

        await shell.RunAsync(OperatorShell.Block("events.md", start)
            .Replace("mysql ", MySqlServer.IsMariaDb ? "mariadb " : "mysql ", StringComparison.Ordinal)
            .Replace("=lessons", $"='{server.AbsolutePath[1..]}'", StringComparison.Ordinal));

        using var file = new HistoryFile(Path.Combine(shell.Folder, "history.jsonl"), "acme", firstLine: 1);
        HistoryLine[] lines = [file.Read()!, file.Read()!];
        Assert.Null(file.Read());
        Assert.All(lines, line => Assert.Null(line.Error));
        Assert.Equal(["older", "newer"], lines.Select(line => line.Event!.EventId));
        var payload = JsonElement.Parse(lines[0].Event!.Payload.Span);
        Assert.Equal(Name, payload.GetProperty("user").GetProperty("name").GetString());
        Assert.Equal(
            new DateTimeOffset(2024, 3, 1, 10, 0, 0, TimeSpan.Zero), payload.GetProperty("completed_at").GetDateTimeOffset());
    }

    private static async Task FillAsync(ServiceDatabase database, bool isMySql)
    {
        var (time, zone, charset) = isMySql ? ("datetime", "", "CHARACTER SET utf8mb4") : ("timestamptz", "+00", "");
        await database.ExecuteAsync(
            $"""
            CREATE TABLE attempts (event_id text, customer text, completed_at {time}, learner_name text,
              learner_id integer DEFAULT 7, lesson_id integer DEFAULT 1, lesson_title varchar(9) DEFAULT 'Safety') {charset};
            INSERT INTO attempts (event_id, customer, completed_at) VALUES
              ('newer', 'acme', '2026-03-01 09:29:59{zone}'), ('live', 'acme', '2026-03-01 09:30:00{zone}'),
              ('older', 'acme', '2024-03-01 10:00:00{zone}'), ('unfinished', 'acme', NULL),
              ('foreign', 'other', '2024-03-01 10:00:00{zone}')
            """);
        await using var connection = await database.OpenAsync();
        await using var rename = OutboxDatabase.CreateCommand(
            connection, null, "UPDATE attempts SET learner_name = @name", [("name", Name)]);
        await rename.ExecuteNonQueryAsync();
    }
}
