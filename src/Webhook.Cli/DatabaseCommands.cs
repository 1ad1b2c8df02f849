using System.CommandLine;
using Webhook.Persistence;

namespace Webhook.Cli;

/// <summary><c>database migrate</c>.</summary>
internal static class DatabaseCommands
{
    public static Command Create(NodeFactory createNode)
    {
        var migrate = new Command(
            "migrate",
            "Create the tables that are missing, with a node's settings, and end; for a role that may do what nodes may not")
        {
            // Unmatched tokens are passed to the node as settings.
            TreatUnmatchedTokensAsErrors = false,
        };
        migrate.SetAction((parsed, cancellation) => MigrateAsync(createNode, [.. parsed.UnmatchedTokens], cancellation));
        return new Command("database", "Prepare the database") { migrate };
    }

    private static async Task<int> MigrateAsync(
        NodeFactory createNode, string[] settings, CancellationToken cancellation)
    {
        try
        {
            // The node is built for its services, but never started.
            await using var node = createNode(settings, argumentsOnly: false);
            await node.Services.GetRequiredService<ITableCreation>().CreateAsync(cancellation);
            Console.WriteLine("The database has all tables.");
            return 0;
        }
        catch (WrongSettingsException invalid)
        {
            Console.Error.WriteLine(invalid.Message);
            return 1;
        }
        catch (Exception e) when (Database.IsFault(e))
        {
            Console.Error.WriteLine($"The tables could not be looked at or created: {DatabaseFault.TextOf(e)}.");
            return 1;
        }
    }
}
