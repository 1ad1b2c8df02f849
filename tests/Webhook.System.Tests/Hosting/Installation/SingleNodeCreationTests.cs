using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Configuration;
using Webhook.Cli;
using Webhook.Cluster.Hosting.Installation;
using Webhook.Cluster.Hosting.Options;

namespace Webhook.Tests.Hosting;

[Trait("Category", "Gate")]
public sealed class SingleNodeCreationTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Node_gets_a_secrets_certificate_and_a_remoting_certificate_that_lasts_as_long_as_its_CA()
    {
        Create();

        var options = OptionsReader.Read(new ConfigurationBuilder().AddJsonFile(PathOf("appsettings.json")).Build()).Options!;
        using var authority = X509CertificateLoader.LoadCertificateFromFile(options.Remoting.Tls.AuthorityPath!);
        using var node = options.Remoting.Tls.Load();
        Assert.True(options.Secrets.IsProtected);
        Assert.Equal(authority.NotAfter, node.NotAfter);
        Assert.True(node.NotAfter > DateTime.Now.AddYears(9));
        Assert.True(File.Exists(PathOf("sender.pfx")));
    }

    [Fact]
    public void Restored_secrets_certificate_is_kept()
    {
        File.WriteAllText(PathOf("secrets.pfx"), "restored");

        Create();

        Assert.Equal("restored", File.ReadAllText(PathOf("secrets.pfx")));
    }

    [Fact]
    public void CA_of_a_cluster_is_not_replaced()
    {
        File.WriteAllText(PathOf("authority.pem"), "cluster");
        File.WriteAllText(PathOf("node.pfx"), "cluster");

        Assert.Contains("cluster", Assert.Throws<InvalidSettingsException>(Create).Message, StringComparison.Ordinal);
        Assert.Equal("cluster", File.ReadAllText(PathOf("authority.pem")));
    }

    private void Create() => SingleNodeCreation.Run(_folder.Path, TextWriter.Null, keyBits: 2048);

    private string PathOf(string name) => Path.Combine(_folder.Path, name);
}
