using System.CommandLine;
using System.Text.Json;
using static Webhook.Cli.JsonText;

namespace Webhook.Cli;

/// <summary>The <c>outbox list</c> command.</summary>
internal static class OutboxListCommand
{
    public static Command Create()
    {
        var list = new Command("list", "List each outbox's checkpoint, and whether the outbox is silent or still resending");
        list.SetAction(parsed => ApiConnection.RunAsync(parsed, api => api.GetAsync("/v1/outboxes"), Print));
        return list;
    }

    private static void Print(JsonElement list)
    {
        var rows = list.GetProperty("outboxes").EnumerateArray().ToList();
        string[] columns = ["id", "status", "resending", "checked_until", "updated_at", "silent", "retired"];
        JsonTable.Print(rows, columns, (row, column) => column == "status" ? OutboxStatus(row) : Cell(row, column));
        var silent = rows.FindAll(IsSilent);
        foreach (var outbox in silent)
        {
            ConsoleOutput.Note(
                $"{Cell(outbox, "id")} has been silent since {FormatValue("updated_at", outbox.GetProperty("updated_at"))}.");
        }

        if (silent.Count > 0)
        {
            ConsoleOutput.Note(
                "Check each silent outbox's relay or service. If an outbox is no longer used, run `webhook outbox retire ID`.");
        }

        static bool IsSilent(JsonElement outbox) => Cell(outbox, "silent") == "true";

        // The API's status describes the last checkpoint, however old that is.
        static string OutboxStatus(JsonElement outbox) => (IsSilent(outbox), Cell(outbox, "status")) switch
        {
            (true, "current") => "silent",
            (true, var status) => $"silent, {status}",
            (false, var status) => status,
        };
    }
}
