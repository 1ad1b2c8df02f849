using System.CommandLine;
using System.Data.Common;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;
using Webhook.Outbox;
using Webhook.Persistence;

namespace Webhook.Cli;

/// <summary><c>outbox list | retire | relay | resend | retry | erase</c>.</summary>
internal static class OutboxCommands
{
    public static Command Create(INodeHost host) => new("outbox", "Run and manage the senders' outboxes")
    {
        ApiConnection.Output, OutboxListCommand.Create(), CreateRetire(), RelayCommand.Create(host), CreateResend(),
        RetryCommand.Create(), CreateErase(),
    };

    /// <summary>Runs a command, and returns its exit code.</summary>
    public static async Task<int> ReportErrorsAsync(Func<Task> run)
    {
        string error;
        try
        {
            await run();
            return 0;
        }
        catch (Exception e) when (e is DbException or SocketException or IOException or TimeoutException)
        {
            var hint = DatabaseFault.IsSchemaError(e)
                ? "Check that this is your service's database, and that its outbox has run with a keep period."
                : "Check the database, and run the command again.";
            error = $"Cannot use the outbox: {OutboxConnection.QuoteDriver(e)}. {hint}";
        }
        catch (Exception e) when (e is InvalidSettingsException or ApiException or DeclinedException or ArgumentException
            or InvalidOperationException or NotSupportedException)
        {
            error = e.Message.Split(" (Parameter '")[0];
        }

        Console.Error.WriteLine(TerminalText.Escape(error));
        return 1;
    }

    /// <exception cref="InvalidSettingsException">A value of <c>--subscription</c> is not a valid id.</exception>
    public static void CheckSubscriptions(string[] subscriptions)
    {
        if (subscriptions.Select(Ids.CheckSubscriptionId).FirstOrDefault(error => error is not null) is { } invalid)
        {
            throw new InvalidSettingsException($"--subscription: {invalid}");
        }
    }

    private static Command CreateRetire()
    {
        var id = ApiPath.OutboxArgument();
        var retire = new Command("retire", "Stop reporting an unused outbox as silent. Stop its relay or service first") { id };
        retire.SetAction(parsed => ApiConnection.RunAsync(
            parsed, api => api.PostAsync($"/v1/outboxes/{parsed.GetValue(id)}/retire"),
            _ => Console.WriteLine($"Retired {parsed.GetValue(id)}. Monitoring resumes if it writes another checkpoint.")));
        return retire;
    }

    private static Command CreateResend()
    {
        var since = TimeOption.Create("--since", "Resend events whose latest receipt was at or after this time");
        since.Required = true;
        var subscriptions = new Option<string[]>("--subscription")
        {
            Description = "Resend only this subscription's events, including those rejected as NoSubscription. Can be repeated",
            HelpName = "id",
        };
        var resend = new Command("resend", "Queue kept events again in your service's database, after the cluster has lost them")
        {
            OutboxConnection.Option, since, subscriptions,
        };
        resend.SetAction(parsed => ReportErrorsAsync(() =>
            ResendAsync(parsed, TimestampText.Parse(parsed.GetValue(since)!)!.Value, parsed.GetValue(subscriptions) ?? [])));
        return resend;
    }

    private static async Task ResendAsync(ParseResult parsed, DateTimeOffset since, string[] subscriptions)
    {
        CheckSubscriptions(subscriptions);
        var log = new StandardErrorLogger("Warning");
        // Only a dispatcher purges, so the real keep period is not needed.
        var table = OutboxConnection.From(parsed).CreateTable(TimeSpan.MaxValue, log);
        var outbox = new LessonOutbox([table], log);
        var reachesBack = await table.Kept!.HasReceiptsAsync(DateTimeOffset.UnixEpoch, since, default);
        var count = await (subscriptions is [] ? outbox.ResendAsync(since) : outbox.ResendAsync(since, subscriptions));
        if (!reachesBack)
        {
            Console.Error.WriteLine("Warning: No kept event is as old as --since. Events past the keep period cannot be resent.");
        }

        Print(parsed, "Queued", count, "for resending. A running relay or service sends them.");
    }

    private static Command CreateErase()
    {
        var learner = new LearnerOptions();
        var subscription = new Option<string?>("--subscription")
        {
            Description = "Erase only this subscription's events, because other customers' learners may have the same id",
            HelpName = "id",
        };
        var erase = new Command(
            "erase",
            "Erase a learner's events in your service's database. Run 'learner erase' afterwards. Exit code: 0 done, 1 run it "
                + "again, 3 done, but related events are left")
        {
            OutboxConnection.Option, subscription, Confirmation.Yes,
        };
        learner.AddToErasure(erase);
        erase.SetAction(async parsed =>
        {
            var hasRelated = false;
            var code = await ReportErrorsAsync(async () =>
            {
                var result = await EraseAsync(parsed, learner, parsed.GetValue(subscription));
                hasRelated = result.Related.Count > 0;
            });
            return hasRelated ? RelatedOutput.ExitCode : code;
        });
        return erase;
    }

    private static async Task<OutboxErasure> EraseAsync(ParseResult parsed, LearnerOptions learner, string? subscription)
    {
        CheckSubscriptions(subscription is null ? [] : [subscription]);
        var table = OutboxConnection.From(parsed).CreateTable(TimeSpan.Zero, new StandardErrorLogger("Warning"));
        var outbox = new LessonOutbox([table], logger: null);
        var (email, id) = learner.Read(parsed);
        var place = subscription is null ? "" : $" for {subscription}";
        Confirmation.Ask(
            parsed,
            $"This permanently deletes the learner's events{place} from the outbox, including unsent events."
                + learner.WarnOfMentions(parsed));
        var result = await outbox.EraseAsync(email, id, subscription, learner.HasMentions(parsed));
        if (ApiConnection.PrintsJson(parsed))
        {
            var related = result.Related.Select(e => new JsonObject
            {
                ["subscription"] = e.SubscriptionId,
                ["event_id"] = e.EventId,
                ["relation"] = RelatedEvent.RelationOf(e.UserId),
                ["user_id"] = e.UserId,
            });
            var json = new JsonObject { ["erased"] = result.Erased, ["related"] = new JsonArray([.. related]) };
            Console.WriteLine(json.ToJsonString());
        }
        else
        {
            Print(parsed, "Erased", result.Erased, $"from the outbox{place}.");
            var related = result.Related.Select(e => (e.SubscriptionId, e.EventId, e.UserId));
            RelatedOutput.Print(RelatedOutput.Describe(related, "run 'outbox erase'"));
        }

        if (result.Erased == 0 && email is not null)
        {
            Console.Error.WriteLine("No event has this address in user.email. If your payloads omit that field, erase by --id.");
        }

        return result;
    }

    private static void Print(ParseResult parsed, string verb, int count, string rest) => Console.WriteLine(
        ApiConnection.PrintsJson(parsed)
            ? new JsonObject { [verb.ToLowerInvariant()] = count }.ToJsonString()
            : $"{verb} {ConsoleOutput.Events(count, rest, rest)}");
}
