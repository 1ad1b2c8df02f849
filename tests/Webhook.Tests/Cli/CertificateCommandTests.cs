using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Webhook.Messages;

namespace Webhook.Tests.Cli;

[HasSystemTests]
public sealed class CertificateCommandTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    [SystemTest]
    public async Task Certificates_share_one_CA_and_only_the_owner_can_read_their_keys()
    {
        Assert.Equal(0, (await CommandRunner.RunAsync("certificates", "create", _folder.Path, "--name", "node-1", "sender", "--password", "trial")).Code);
        Assert.Equal(0, (await CommandRunner.RunAsync("certificates", "create", _folder.Path, "--name", "node-2", "--password", "trial")).Code);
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
    public void Certificates_do_not_outlive_the_CA_and_an_expired_CA_issues_none()
    {
        using var authority = ShortKeys.Open(_folder.Path);
        using var late = X509CertificateLoader.LoadPkcs12FromFile(authority.Issue("late", DateTimeOffset.UtcNow.AddMonths(18)), null);
        Assert.InRange(late.NotAfter, DateTime.Now.AddMonths(23), DateTime.Now.AddMonths(25));
        Assert.Contains("expired", Assert.Throws<CryptographicException>(() => authority.Issue("later", DateTimeOffset.UtcNow.AddYears(3))).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("../outside")]
    [InlineData("authority")]
    [InlineData("")]
    public async Task Invalid_name_is_rejected_and_no_files_are_created(string name)
    {
        Assert.Equal(1, (await CommandRunner.RunAsync("certificates", "create", _folder.Path, "--name", name)).Code);
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path));
    }

    [Fact]
    public async Task Wrong_CA_password_issues_nothing()
    {
        ShortKeys.Open(_folder.Path, "trial").Dispose();
        Assert.Equal(1, (await CommandRunner.RunAsync("certificates", "create", _folder.Path, "--name", "node-2", "--password", "other")).Code);
        Assert.False(File.Exists(Path.Combine(_folder.Path, "node-2.pfx")));
    }
}
