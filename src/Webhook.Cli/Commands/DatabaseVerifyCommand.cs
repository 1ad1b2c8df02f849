using System.CommandLine;
using System.Globalization;
using Spectre.Console;
using Webhook.Domain;
using Webhook.Domain.Verification;
using Webhook.Persistence;
using static Webhook.Domain.CountText;

namespace Webhook.Cli;

/// <summary>The <c>database verify</c> command.</summary>
internal static class DatabaseVerifyCommand
{
    private const int Sound = 0;
    private const int Damaged = 1;
    private const int NotChecked = 2;

    public static Command Create(INodeHost host)
    {
        var verify = new Command(
            "verify",
            "Check that every subscription can be recovered and every event is accounted for. Only reads; takes a node's "
                + "settings. Exit code: 0 sound, 1 damaged, 2 could not check")
        {
            // Unmatched tokens are settings.
            TreatUnmatchedTokensAsErrors = false,
        };
        verify.SetAction((parsed, cancellation) => RunAsync(host, [.. parsed.UnmatchedTokens], cancellation));
        return verify;
    }

    /// <summary>Verifies every subscription, prints the report, and returns whether the database is sound.</summary>
    /// <remarks>
    /// <paramref name="review"/> may change each subscription's findings before they are printed and counted. The findings also
    /// say which of <paramref name="learners"/> the subscription concerns.
    /// </remarks>
    public static async Task<bool> ReportAsync(
        IDatabaseVerifier verifier, DatabaseReport shared, CancellationToken cancellation,
        Action<SubscriptionReport>? review = null, IEnumerable<LearnerKey>? learners = null)
    {
        if (shared.MissingKeys.Count > 0)
        {
            // Without its key, the journal would be scanned once for each subscription.
            PrintEach("Damaged", shared.MissingKeys);
            Console.WriteLine("An interrupted restore or move can cause this. Repeat it. No records were checked.");
            return false;
        }

        PrintEach("Damaged: sharding", shared.ShardingDamage);
        PrintEach("Warning", shared.Warnings);
        var totals = Console.IsOutputRedirected
            ? await VerifyAsync(verifier, learners ?? [], review, static _ => { }, Console.WriteLine, cancellation)
            : await VerifyWithProgressAsync(verifier, learners ?? [], review, cancellation);
        Print(totals with { Warnings = totals.Warnings + shared.Warnings.Count }, shared);
        return totals.Damaged == 0 && shared.ShardingDamage.Count == 0;
    }

    public static string Describe(Exception failure) => failure switch
    {
        InvalidSettingsException or InvalidDataException or IOException or UnauthorizedAccessException => failure.Message,
        OperationCanceledException => "The command was interrupted.",
        _ when Database.IsFault(failure) => $"Reading failed: {DatabaseFault.Describe(failure)}.",
        _ => $"Unexpected error: {failure}",
    };

    private static async Task<int> RunAsync(INodeHost host, string[] settings, CancellationToken cancellation)
    {
        try
        {
            var verifier = host.CreateVerifier(settings);
            Console.WriteLine(TerminalText.Escape($"Verifying {verifier.Location}"));
            var shared = await verifier.VerifySharedDataAsync(cancellation);
            return await ReportAsync(verifier, shared, cancellation) ? Sound : Damaged;
        }
        catch (Exception e)
        {
            // An unhandled exception would exit with 1, which means damage.
            Console.Error.WriteLine($"Could not verify the database. {Describe(e)}");
            return NotChecked;
        }
    }

    private static Task<Totals> VerifyWithProgressAsync(
        IDatabaseVerifier verifier, IEnumerable<LearnerKey> learners, Action<SubscriptionReport>? review,
        CancellationToken cancellation) =>
        AnsiConsole.Progress().AutoClear(true)
            .Columns(new ProgressBarColumn { Width = 25 }, new PercentageColumn(), new TaskDescriptionColumn())
            .StartAsync(context =>
            {
                var bar = context.AddTask("Connecting");
                var shown = default(VerificationProgress);
                return VerifyAsync(verifier, learners, review, Show, line => AnsiConsole.WriteLine(line), cancellation);

                void Show(VerificationProgress progress)
                {
                    if (progress.Subscriptions != shown.Subscriptions || progress.Records % 1_000 == 1)
                    {
                        shown = progress;
                        bar.MaxValue = Math.Max(progress.EstimatedTotal, progress.Subscriptions + 1);
                        bar.Value = progress.Subscriptions;
                        bar.Description = $"{Count(progress.Subscriptions, "subscription")}, {Count(progress.Records, "record")}";
                    }
                }
            });

    /// <summary>Prints findings as they appear, so that memory does not grow with their number.</summary>
    private static async Task<Totals> VerifyAsync(
        IDatabaseVerifier verifier, IEnumerable<LearnerKey> learners, Action<SubscriptionReport>? review,
        Action<VerificationProgress> onProgress, Action<string> print, CancellationToken cancellation)
    {
        var totals = new Totals();
        await foreach (var report in verifier.VerifyAsync(learners, onProgress, cancellation))
        {
            review?.Invoke(report);
            report.Damage.ForEach(text => print(TerminalText.Escape($"Damaged: {report.Id}: {text}")));
            report.Warnings.ForEach(text => print(TerminalText.Escape($"Warning: {report.Id}: {text}")));
            totals = new Totals(
                totals.Subscriptions + 1, totals.Damaged + Math.Sign(report.Damage.Count),
                totals.Warnings + report.Warnings.Count, totals.Secrets + report.Secrets, totals.Events.Add(report.Balance),
                Later(totals.NewestRecordAt, report.NewestRecordAt));
        }

        return totals;
    }

    private static DateTimeOffset Later(DateTimeOffset one, DateTimeOffset other) => one > other ? one : other;

    private static void PrintEach(string label, IEnumerable<string> findings)
    {
        foreach (var finding in findings)
        {
            Console.WriteLine($"{label}: {finding}");
        }
    }

    private static void Print(Totals totals, DatabaseReport shared)
    {
        var events = totals.Events;
        (string Label, long Count)[] lines =
        [
            ("Subscriptions", totals.Subscriptions),
            ("Secrets decrypted", totals.Secrets),
            ("Events accepted", events.Accepted),
            ("  Delivered", events.Delivered),
            ("  Queued", events.Queued),
            ("  Parked", events.Parked),
            ("  Filtered", events.Filtered),
            ("  Dropped or discarded", events.Removed),
            ("  History expired", events.Expired),
            ("  Unaccounted for", events.Unaccounted),
        ];
        Console.WriteLine();
        foreach (var (label, count) in lines)
        {
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{label,-23}{count,13:N0}"));
        }

        Console.WriteLine();
        if (Later(totals.NewestRecordAt, shared.NewestRecordAt) is { Ticks: > 0 } newest)
        {
            var time = newest.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);
            Console.WriteLine($"Newest record: {time} UTC ({TimeText.Format(newest, DateTimeOffset.UtcNow)})");
        }

        if (shared.IsFileCorrupt)
        {
            Console.WriteLine("The database file is corrupt. Restore a backup.");
        }
        else if (shared.ShardingDamage.Count > 0)
        {
            Console.WriteLine("The database has corrupt sharding records. Run \"webhook database repair\" to rebuild them.");
        }

        if (totals.Damaged > 0)
        {
            Console.WriteLine($"The database has {Count(totals.Damaged, "damaged subscription")}.");
        }
        else if (shared.ShardingDamage.Count == 0)
        {
            Console.WriteLine(
                totals.Subscriptions == 0
                    ? "The database has no subscriptions. If you expected some, check the connection string."
                : totals.Warnings > 0 ? $"The database is sound, with {Count(totals.Warnings, "warning")}."
                : "The database is sound.");
        }

        Console.WriteLine("The loss of the latest records, as in a restore or a failover, may be undetectable.");
    }

    private readonly record struct Totals(
        long Subscriptions, long Damaged, long Warnings, long Secrets, EventBalance Events, DateTimeOffset NewestRecordAt);
}
