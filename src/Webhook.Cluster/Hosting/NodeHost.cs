using Webhook.Cli;
using Webhook.Cli.Recovery;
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

    public Task RunRelayAsync(RelaySettings settings) => RelayHost.RunAsync(settings);
}
