using System.CommandLine;
using System.Security.Cryptography;
using Webhook.Cli.Recovery;
using Webhook.Domain;
using Webhook.Domain.Verification;
using Webhook.Messages;
using Webhook.Persistence;

namespace Webhook.Cli;

/// <summary><c>database migrate | verify | recover | copy | repair | remove | add-key | encrypt-keys</c>.</summary>
internal static class DatabaseCommands
{
    private static readonly Argument<string> Id = new("id") { Description = "Subscription id" };

    private delegate Task<int> Work(IServiceProvider node, ParseResult parsed, CancellationToken cancellation);

    public static Command Create(INodeHost host)
    {
        return new Command("database", "Migrate, verify, recover, copy and repair the database")
        {
            OnNode(
                new(
                    "migrate",
                    "Create missing tables and exit. Takes a node's settings; use it when nodes may not create tables"),
                "check or create the tables", MigrateAsync),
            DatabaseVerifyCommand.Create(host),
            RecoverCommand.Create(host),
            DatabaseCopyCommand.Create(host),
            OnNode(
                new("repair", "Rebuild corrupt sharding records. Takes a node's settings; loses no events"),
                "rebuild the sharding records", RepairAsync),
            OnNode(
                new("remove", "Delete a damaged subscription with all its events. Takes a node's settings")
                {
                    Id, Confirmation.Yes,
                },
                "remove the subscription", RemoveAsync),
            OnNode(
                new("add-key", "Add an encryption key when all existing keys are lost. Takes a node's settings")
                {
                    Confirmation.Yes,
                },
                "add a key", AddKeyAsync),
            OnNode(
                new("encrypt-keys", "Encrypt older keys with the secrets certificate. Takes a node's settings; stop all nodes"),
                "encrypt the keys", EncryptKeysAsync),
        };

        Command OnNode(Command command, string goal, Work work)
        {
            // Unmatched tokens are passed to the node as settings.
            command.TreatUnmatchedTokensAsErrors = false;
            command.SetAction((parsed, cancellation) => RunAsync(host, parsed, goal, work, cancellation));
            return command;
        }
    }

    private static async Task<int> RunAsync(
        INodeHost host, ParseResult parsed, string goal, Work work, CancellationToken cancellation)
    {
        try
        {
            if (parsed.GetResult(Id) is not null && Ids.CheckAnySubscriptionId(parsed.GetValue(Id)) is not null)
            {
                return Fail("The first argument is not a subscription id. Put the id before any settings.");
            }

            // The node is built for its services, but never started.
            await using var node = host.CreateNode([.. parsed.UnmatchedTokens]);
            return await work(node.Services, parsed, cancellation);
        }
        catch (Exception e) when (Database.IsFault(e))
        {
            return Fail($"Failed to {goal}: {DatabaseFault.Describe(e)}.");
        }
        catch (Exception e) when (
            e is InvalidSettingsException or DeclinedException or InvalidDataException or IOException
                or UnauthorizedAccessException or CryptographicException)
        {
            return Fail(e.Message);
        }
    }

    private static async Task<int> MigrateAsync(IServiceProvider node, ParseResult parsed, CancellationToken cancellation)
    {
        await node.GetRequiredService<ITableCreator>().CreateAsync(cancellation);
        return Succeed("All tables exist.");
    }

    private static async Task<int> RepairAsync(IServiceProvider node, ParseResult parsed, CancellationToken cancellation)
    {
        var rebuilt = await node.GetRequiredService<IDatabaseRepair>().RebuildShardingAsync(cancellation);
        return Succeed(
            rebuilt.Count == 0
                ? "The sharding records are sound. Nothing was changed."
                : $"Rebuilt the records of {string.Join(", ", rebuilt)}. Running nodes recover within a minute.");
    }

    private static async Task<int> RemoveAsync(IServiceProvider node, ParseResult parsed, CancellationToken cancellation)
    {
        var id = parsed.GetRequiredValue(Id);
        var effect = $"This deletes {id} for good, with its settings, queued events and history.";
        var repair = node.GetRequiredService<IDatabaseRepair>();
        return await repair.RemoveAsync(id, () => Confirmation.Ask(parsed, effect), cancellation)
            ? Succeed(
                $"Removed {id} from the database. A node that still has it in memory will restore it. Otherwise, create the "
                    + "subscription again, then resend its undelivered events.")
            : Fail($"Nothing was removed: {id} has no damaged records. To end a working subscription, use subscription cancel.");
    }

    private static Task<int> AddKeyAsync(IServiceProvider node, ParseResult parsed, CancellationToken cancellation)
    {
        const string effect = "Nodes with these settings will start, and deliveries that need the lost keys will fail.";
        return Task.FromResult(
            node.GetRequiredService<IDatabaseRepair>().AddKey(() => Confirmation.Ask(parsed, effect))
                ? Succeed("Added a key. Run database verify to list the subscriptions whose secrets must be set again.")
                : Succeed(
                    "No key was added, because nodes with these settings do not need one. If your node does, run this command "
                        + "in the folder that has the node's settings."));
    }

    private static async Task<int> EncryptKeysAsync(IServiceProvider node, ParseResult parsed, CancellationToken cancellation)
    {
        var (encrypted, unreadable) = await node.GetRequiredService<IKeyEncryption>().RunAsync(cancellation);
        if (unreadable.Count > 0)
        {
            Console.Error.WriteLine($"Warning: Skipped the keys that cannot be read: {string.Join(", ", unreadable)}.");
        }

        return Succeed(
            encrypted == 0
                ? "No unencrypted key was found. Nothing was changed."
                : $"Encrypted {CountText.Count(encrypted, "key")}. Every node and every restore now needs the secrets "
                    + "certificate. Take a new backup, and delete the earlier backups, which have the unencrypted keys.");
    }

    private static int Succeed(string message)
    {
        Console.WriteLine(message);
        return 0;
    }

    private static int Fail(string message)
    {
        Console.Error.WriteLine(message);
        return 1;
    }
}
