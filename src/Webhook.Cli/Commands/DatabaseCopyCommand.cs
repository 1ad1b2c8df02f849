using System.CommandLine;
using System.Diagnostics;
using Webhook.Domain;
using Webhook.Domain.Verification;
using Webhook.Persistence;

namespace Webhook.Cli;

/// <summary>The <c>database copy</c> command.</summary>
internal static class DatabaseCopyCommand
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(5);

    public static Command Create(INodeHost host)
    {
        var from = new Option<string>("--from")
        {
            Description = "The stopped node's SQLite file, in its folder with the keys and any -wal file",
            HelpName = "FILE",
            Required = true,
        };
        var copy = new Command(
            "copy", "Copy a SQLite database into an empty PostgreSQL or MySQL database. Takes the new nodes' settings") { from };
        // Unmatched tokens are settings.
        copy.TreatUnmatchedTokensAsErrors = false;
        copy.SetAction((parsed, cancellation) =>
            RunAsync(host, parsed.GetRequiredValue(from), [.. parsed.UnmatchedTokens], cancellation));
        return copy;
    }

    private static async Task<int> RunAsync(INodeHost host, string file, string[] settings, CancellationToken cancellation)
    {
        try
        {
            if (!File.Exists(file))
            {
                throw new FileNotFoundException("--from is not a file that this user can access. Give the path of webhook.db.");
            }

            file = Path.GetFullPath(file);
            await CopyAsync(host.CreateCopy(settings, file), file, cancellation);
            return 0;
        }
        catch (Exception e)
        {
            var reason = Database.IsFault(e) ? $"Cause: {DatabaseFault.Describe(e)}." : DatabaseVerifyCommand.Describe(e);
            Console.Error.WriteLine($"Could not copy the database. {reason}");
            return 1;
        }
    }

    private static async Task CopyAsync(IDatabaseCopy copy, string file, CancellationToken cancellation)
    {
        Console.WriteLine(TerminalText.Escape($"Copying {file} to {copy.Verifier.Location}"));
        var sinceLastLine = Stopwatch.StartNew();
        var result = await copy.RunAsync(Show, () => VerifyAsync(copy.Verifier, cancellation), cancellation);
        Console.WriteLine();
        if (result.SourceHadMembers)
        {
            Console.WriteLine(
                "Warning: The source shows no graceful shutdown. Check that the old node has exited, and check the newest "
                    + "record's time above: a backup, or a file without its -wal file, lacks the latest events.");
        }

        if (result.HasUnprotectedKeys)
        {
            Console.WriteLine(
                "Warning: The encryption keys are now in the database, unencrypted. Set Webhook:Secrets:CertificatePath, and run "
                    + "\"database encrypt-keys\" before you start the new nodes.");
        }

        Console.WriteLine("The copy is complete. Never start the old node on SQLite again: its events would not reach the copy.");
        Console.WriteLine("Move the SQLite file and its keys away, then start the new nodes.");

        void Show(CopyProgress progress)
        {
            if (progress.Rows == progress.Total || sinceLastLine.Elapsed >= ProgressInterval)
            {
                var rows = CountText.Count(progress.Total, "row");
                Console.WriteLine($"  {progress.Table,-26}{100 * progress.Rows / Math.Max(progress.Total, 1),3}% of {rows}");
                sinceLastLine.Restart();
            }
        }
    }

    private static async Task VerifyAsync(IDatabaseVerifier verifier, CancellationToken cancellation)
    {
        Console.WriteLine("The row counts match. Verifying the copy");
        if (!await DatabaseVerifyCommand.ReportAsync(verifier, await verifier.VerifySharedDataAsync(cancellation), cancellation))
        {
            throw new InvalidDataException(
                "The copy is damaged, so nodes will not use it. Verify and repair the SQLite database with the old node's "
                    + "settings, then copy it again.");
        }
    }
}

internal interface IDatabaseCopy
{
    /// <summary>Verifies the target with the source's keys, because the keys are copied last.</summary>
    IDatabaseVerifier Verifier { get; }

    /// <summary>Copies the rows, and opens the target to nodes unless <paramref name="verify"/> throws.</summary>
    Task<CopyResult> RunAsync(Action<CopyProgress> onProgress, Func<Task> verify, CancellationToken cancellation);
}

internal readonly record struct CopyProgress(string Table, long Rows, long Total);

internal sealed record CopyResult(bool HasUnprotectedKeys, bool SourceHadMembers);
