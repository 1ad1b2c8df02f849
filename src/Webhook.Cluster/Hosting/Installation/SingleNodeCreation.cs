using Webhook.Cli;
using Webhook.Persistence;

namespace Webhook.Cluster.Hosting.Installation;

/// <summary>
/// Creates a single node's certificates and settings. Existing certificates are kept, because a restored secrets certificate may
/// be the only one that decrypts the keys. The settings come last, because they mark the job as done.
/// </summary>
internal static class SingleNodeCreation
{
    private static readonly string[] OtherCertificates = ["sender", "secrets"];

    public static void Run(string folder, TextWriter output, int keyBits = CertificateAuthority.DefaultKeyBits)
    {
        if (CertificateCommands.HasCertificatesWithoutCa(folder))
        {
            throw new InvalidSettingsException(
                $"{folder} has a cluster's certificates. To join that cluster, copy its settings too, and run the script without "
                    + "--single. Otherwise move authority.pem and node.pfx away.");
        }

        DurableFiles.CreateFolder(folder, ownerOnly: true);
        using var authority = CertificateAuthority.Open(folder, keyBits: keyBits);
        if (IsMissing("node"))
        {
            authority.IssueUntilExpiry("node");
        }

        foreach (var name in OtherCertificates.Where(IsMissing))
        {
            authority.Issue(name);
        }

        FirstSettings.Write(folder, FirstSettings.ForSingleNode(folder), output);

        bool IsMissing(string name) => !File.Exists(CertificateAuthority.PathOf(folder, name));
    }
}
