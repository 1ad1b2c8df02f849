using Webhook.Cli;
using Webhook.Cli.Recovery;
using Webhook.Cluster.Catalog;
using Webhook.Delivery.Transformations;
using Webhook.Domain;
using Webhook.Domain.Verification;

namespace Webhook.Cluster.Hosting;

internal sealed class NodeHost : INodeHost
{
    public WebApplication CreateNode(string[] settings) => Node.CreateForCommand(settings);

    public IDatabaseVerifier CreateVerifier(string[] settings) => Node.CreateVerifier(settings);

    public IRecoveryNode CreateRecoveryNode(string[] settings, string key, bool isOpen) =>
        RecoveryNode.Create(settings, key, isOpen);

    public IDatabaseCopy CreateCopy(string[] settings, string file) => DatabaseCopy.Create(settings, file);

    public Uri? ReadListenUrl() => ListenUrl.Read();

    public (IReadOnlyDictionary<string, byte[]> Examples, IReadOnlyList<string> Problems) ReadCatalog(string folder)
    {
        var catalog = CatalogFolder.Read(folder);
        var examples = catalog.Types.Where(type => !TypeSelection.IsLesson(type.Name));
        return (examples.ToDictionary(type => type.Name, type => type.Example), catalog.Problems);
    }

    public IReadOnlyList<ExampleFinding> CompareExamples(string expression, bool isFilter, byte[] current, byte[] proposed) =>
        ExampleComparison.Compare(expression, isFilter, current, proposed);

    public Task RunRelayAsync(RelaySettings settings) => RelayHost.RunAsync(settings);
}
