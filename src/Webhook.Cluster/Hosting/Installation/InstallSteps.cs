using System.Security.Cryptography;
using Webhook.Cli;
using Webhook.Cluster.Hosting.Options;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting.Installation;

/// <summary>
/// The steps that <c>packaging/install</c> leaves to the program. They are not part of the CLI: the script calls the program that
/// it was shipped with. Only a rollback also calls the previous version's <c>check-settings</c>.
/// </summary>
internal static class InstallSteps
{
    public const string Command = "install-step";

    public static async Task<int> RunAsync(string[] args)
    {
        try
        {
            await RunStepAsync(args);
            return 0;
        }
        catch (Exception e) when (Describe(e) is { } error)
        {
            Console.Error.WriteLine(error);
            return 1;
        }
    }

    private static async Task RunStepAsync(string[] args)
    {
        switch (args)
        {
            case ["create-single", var folder]:
                SingleNodeCreation.Run(folder, Console.Out);
                break;
            case ["check-names", var folder, var ownName, .. var names]:
                FirstSettings.CheckSameCluster(folder, ClusterInput.ToSeedNodes(ownName, names));
                break;
            case ["create-cluster", var folder, var privateFolder, var ownName, .. var names]:
                var persistence = ClusterInput.ToPersistence(Console.ReadLine() ?? "");
                await new ClusterCreation(folder, privateFolder, persistence, Console.Out)
                    .RunAsync(ClusterInput.ToSeedNodes(ownName, names));
                break;
            case ["list-settings", .. var settings]:
                ListSettings(settings);
                break;
            case ["check-settings", .. var settings]:
                await RestartCheck.RunAsync(settings, Console.Out);
                break;
            case ["check-relay", .. var arguments]:
                await RelayCheck.RunAsync(arguments);
                break;
            default:
                throw new InvalidSettingsException($"Only the install script uses {Command}. Run webhook/install --help.");
        }
    }

    private static void ListSettings(string[] settings)
    {
        using var configuration = SettingsFiles.Load(settings);
        Console.WriteLine($"fingerprint {SettingsInventory.Fingerprint(configuration)}");
        foreach (var path in SettingsInventory.Paths(configuration))
        {
            Console.WriteLine($"path {path}");
        }
    }

    private static string? Describe(Exception failure) => failure switch
    {
        IOException or UnauthorizedAccessException or CryptographicException => failure.Message,
        _ when Database.IsFault(failure) => $"Cannot use the database: {DatabaseFault.Describe(failure)}.",
        _ => StartupError.Describe(failure),
    };
}
