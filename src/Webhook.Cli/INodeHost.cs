using Webhook.Cli.Recovery;
using Webhook.Domain;
using Webhook.Domain.Verification;

namespace Webhook.Cli;

/// <summary>What commands need from the node's project, which references this one. Settings are in command-line form.</summary>
/// <remarks>Every method throws <see cref="InvalidSettingsException"/> if a setting is invalid.</remarks>
internal interface INodeHost
{
    /// <summary>Creates a node that is never started, and so needs no remoting address.</summary>
    WebApplication CreateNode(string[] settings);

    /// <summary>Creates the verifier for the database that the settings and the usual configuration name.</summary>
    IDatabaseVerifier CreateVerifier(string[] settings);

    /// <summary>Creates a recovery's node without starting it, and without touching the database.</summary>
    /// <param name="settings">The node's settings.</param>
    /// <param name="key">The API key of the recovery's own requests.</param>
    /// <param name="isOpen">Whether the node also serves requests without a key.</param>
    IRecoveryNode CreateRecoveryNode(string[] settings, string key, bool isOpen);

    /// <summary>Prepares a copy of <paramref name="file"/> into the database that the settings name.</summary>
    IDatabaseCopy CreateCopy(string[] settings, string file);

    /// <summary>Returns the URL at which this machine reaches its own node; null if the local settings have none.</summary>
    Uri? ReadListenUrl();

    /// <summary>Reads a catalog as a node would: the examples by type, without lessons, and the files that it skips.</summary>
    (IReadOnlyDictionary<string, byte[]> Examples, IReadOnlyList<string> Problems) ReadCatalog(string folder);

    /// <summary>Finds out what a filter or transformation does differently on a new example of its type.</summary>
    IReadOnlyList<ExampleFinding> CompareExamples(string expression, bool isFilter, byte[] current, byte[] proposed);

    /// <summary>Runs a relay until the process is told to stop.</summary>
    Task RunRelayAsync(RelaySettings settings);
}
