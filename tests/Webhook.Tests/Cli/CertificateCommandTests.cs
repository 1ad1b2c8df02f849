using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Webhook.Cli;
using Webhook.Cluster.Hosting;
using Webhook.Messages;

namespace Webhook.Tests.Cli;

[Collection(nameof(Consoles))]
public sealed class CertificateCommandTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Certificates_made_at_different_times_are_of_one_authority_and_their_keys_are_their_owner_s_alone()
    {
        Assert.Equal(0, await CommandLine.RunAsync(["certificates", "create", _folder.Path, "--name", "node-1", "sender", "--password", "trial"], Node.Create));
        Assert.Equal(0, await CommandLine.RunAsync(["certificates", "create", _folder.Path, "--name", "node-2", "--password", "trial"], Node.Create));
        foreach (var name in new[] { "node-1", "sender", "node-2" })
        {
            var file = Path.Combine(_folder.Path, $"{name}.pfx");
            var tls = ClusterTls.Load(file, "trial", Path.Combine(_folder.Path, "authority.pem"));
            Assert.True(tls.Certificate.HasPrivateKey);
            if (!OperatingSystem.IsWindows())
            {
                Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
            }
        }
    }

    [Fact]
    public void No_certificate_outlives_its_authority_and_one_that_has_ended_issues_none()
    {
        using var authority = ShortKeys.Open(_folder.Path);
        using var late = X509CertificateLoader.LoadPkcs12FromFile(authority.Issue("late", DateTimeOffset.UtcNow.AddMonths(18)), null);
        Assert.InRange(late.NotAfter, DateTime.Now.AddMonths(23), DateTime.Now.AddMonths(25));
        Assert.Contains("make another one", Assert.Throws<CryptographicException>(() => authority.Issue("later", DateTimeOffset.UtcNow.AddYears(3))).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("../outside")]
    [InlineData("authority")]
    [InlineData("")]
    public async Task A_name_that_is_none_is_refused_and_nothing_is_made(string name)
    {
        Assert.Equal(1, await CommandLine.RunAsync(["certificates", "create", _folder.Path, "--name", name], Node.Create));
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path));
    }

    [Fact]
    public async Task An_authority_with_another_password_issues_nothing()
    {
        ShortKeys.Open(_folder.Path, "trial").Dispose();
        Assert.Equal(1, await CommandLine.RunAsync(["certificates", "create", _folder.Path, "--name", "node-2", "--password", "other"], Node.Create));
        Assert.False(File.Exists(Path.Combine(_folder.Path, "node-2.pfx")));
    }
}
