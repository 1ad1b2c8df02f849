using System.CommandLine;
using System.Security.Cryptography;
using Webhook.Cli.Transfer;
using Webhook.Domain;
using Webhook.Domain.Verification;

namespace Webhook.Cli.Recovery;

/// <summary><c>database recover</c>: verifies a restored database, and repeats the changes since its backup.</summary>
internal static class RecoverCommand
{
    public const string Name = "recover";

    public static Command Create(INodeHost host)
    {
        var export = new Option<string?>("--import")
        {
            Description = "File from subscription export --output json --with-secrets, or - for standard input",
        };
        var auditLog = new Option<string?>("--audit")
        {
            Description = "File from audit list --all --output json, to repeat revocations, discards, opt-outs and removals",
        };
        var learners = new Option<string?>("--erase")
        {
            Description = "File with the learners to erase again, in all subscriptions: one email address or id on each line. "
                + "An address can be followed by --with-mentions",
        };
        var keepRunning = new Option<bool>("--keep-running")
        {
            Description = "Then serve the API and the dashboard on loopback, without API keys, until Ctrl+C",
        };
        var lostKeys = new Option<bool>("--lost-keys")
        {
            Description = "Continue although secrets cannot be decrypted, and pause the subscriptions that need them",
        };
        var command = new Command(
            Name,
            "After a restore, verify the database and repeat the changes since the backup. After a move, run it without options. "
                + "Takes a node's settings. Exit code: 0 the nodes may start, 1 they must not")
        {
            export, auditLog, learners, keepRunning, lostKeys,
        };
        // Unmatched tokens are settings.
        command.TreatUnmatchedTokensAsErrors = false;
        command.SetAction(async (parsed, _) =>
        {
            try
            {
                var input = RecoveryInput.Read(parsed.GetValue(export), parsed.GetValue(auditLog), parsed.GetValue(learners));
                var report = await RunAsync(
                    host, [.. parsed.UnmatchedTokens], input, parsed.GetValue(keepRunning), parsed.GetValue(lostKeys));
                Console.WriteLine();
                Console.WriteLine(report.Conclusion);
                return report.LacksErasures ? 1 : 0;
            }
            catch (Exception e)
            {
                PrintFailure(e);
                return 1;
            }
        });
        return command;
    }

    private static async Task<RecoveryReport> RunAsync(
        INodeHost host, string[] settings, RecoveryInput input, bool keepsRunning, bool hasLostKeys)
    {
        var key = RandomNumberGenerator.GetHexString(48);
        await using var node = host.CreateRecoveryNode(settings, key, isOpen: keepsRunning);
        Console.WriteLine(TerminalText.Escape($"Recovering {node.Verifier.Location}"));
        // A node would create whatever tables an interrupted restore left out, so they are checked first.
        var shared = await node.Verifier.VerifySharedDataAsync(CancellationToken.None);
        if (shared.MissingKeys.Count > 0 || shared.ShardingDamage.Count > 0)
        {
            await DatabaseVerifyCommand.ReportAsync(node.Verifier, shared, CancellationToken.None);
            throw Damaged();
        }

        if (shared.KeyProblem is { } problem)
        {
            throw new RecoveryException($"{problem} Then recover with --lost-keys.");
        }

        var url = await node.StartAsync();
        using var api = new ApiConnection(url, key);
        using var throttle = new RequestThrottle(Console.Error, TimeProvider.System);
        var work = WorkAsync();
        if (await Task.WhenAny(work, node.Stopping) != work)
        {
            throw new RecoveryException("The recovery was interrupted.");
        }

        var report = await work;
        report.Print();
        if (!report.HasSucceeded)
        {
            throw new RecoveryException("The import did not finish.");
        }

        if (keepsRunning)
        {
            Console.WriteLine();
            Console.WriteLine($"Make your corrections at {url}, in a browser or with --url. Then press Ctrl+C.");
            if (!await node.Stopping)
            {
                throw new RecoveryException("The recovery lost its hold on the database. Check that no node is running.");
            }
        }

        if (!report.LacksErasures)
        {
            await node.MarkRecoveredAsync();
        }

        return report;

        async Task<RecoveryReport> WorkAsync()
        {
            var learners = (input.Learners ?? []).Select(learner => learner.Key);
            var (changeTimes, candidates) = await Task.Run(() => VerifyAsync(node.Verifier, shared, learners, hasLostKeys));
            var erasure = new RecoveryErasure(api, throttle, candidates, node.EraseRejectionsAsync);
            var recoverer = new Recoverer(
                api, throttle, input, node.ReadSecret, changeTimes, node.AuditImport, erasure, node.RestoreOptOutAsync);
            return await recoverer.RunAsync();
        }
    }

    /// <summary>
    /// Returns each subscription's <see cref="SubscriptionReport.ChangedAt"/>, and the subscriptions that concern each learner.
    /// </summary>
    private static async Task<(Dictionary<string, DateTimeOffset?>, ILookup<LearnerKey, string>)> VerifyAsync(
        IDatabaseVerifier verifier, DatabaseReport shared, IEnumerable<LearnerKey> learners, bool hasLostKeys)
    {
        var changeTimes = new Dictionary<string, DateTimeOffset?>();
        var candidates = new List<(LearnerKey Learner, string Id)>();
        var hasDamagedRecords = false;
        if (await DatabaseVerifyCommand.ReportAsync(verifier, shared, CancellationToken.None, Review, learners))
        {
            return (changeTimes, candidates.ToLookup(candidate => candidate.Learner, candidate => candidate.Id));
        }

        throw hasDamagedRecords ? Damaged() : new RecoveryException(
            "Some secrets cannot be decrypted, so no changes were repeated. Configure the database's certificate in "
                + "Webhook:Secrets, and on SQLite restore its keys folder. If they are lost for good, add --lost-keys to "
                + "continue with those subscriptions paused.");

        void Review(SubscriptionReport report)
        {
            changeTimes[report.Id] = report.ChangedAt;
            candidates.AddRange(report.Learners.Select(learner => (learner, report.Id)));
            hasDamagedRecords |= report.Damage.Except(report.SecretDamage).Any();
            if (hasLostKeys)
            {
                report.Damage.RemoveAll(report.SecretDamage.Contains);
                report.Warnings.AddRange(report.SecretDamage);
            }
        }
    }

    private static RecoveryException Damaged() =>
        new("The database is damaged, so no changes were repeated. Repair it, repeat the move or the restore, or restore an "
            + "older backup.");

    private static void PrintFailure(Exception failure)
    {
        var isExplained = failure is RecoveryException or ApiException or HttpRequestException or TaskCanceledException;
        Console.Error.WriteLine(isExplained ? TerminalText.Escape(failure.Message) : DatabaseVerifyCommand.Describe(failure));
        foreach (var error in (failure as ApiException)?.FieldErrors ?? [])
        {
            Console.Error.WriteLine($"  {TerminalText.Escape(error)}");
        }

        Console.Error.WriteLine("Do not start the nodes. Fix the cause, and run this command again.");
    }
}
