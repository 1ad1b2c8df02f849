using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Webhook.Messages;

namespace Webhook.Tests.Cli;

public sealed class CertificateCommandTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Certificates_share_one_CA_last_a_year_and_only_the_owner_can_read_any_key()
    {
        Assert.Equal(0, (await CreateAsync("--name", "node-1", "sender", "--password", "trial")).Code);
        Assert.Equal(0, (await CreateAsync("--name", "node-2", "--password", "trial")).Code);
        foreach (var name in new[] { "node-1", "sender", "node-2" })
        {
            var file = Path.Combine(_folder.Path, $"{name}.pfx");
            var tls = ClusterTls.Load(file, "trial", Path.Combine(_folder.Path, "authority.pem"));
            Assert.True(tls.Certificate.HasPrivateKey);
            Assert.Equal(DateTimeOffset.UtcNow.AddYears(1), tls.EndsAt, TimeSpan.FromDays(2));
        }

        if (!OperatingSystem.IsWindows())
        {
            foreach (var name in new[] { "authority", "node-1", "sender", "node-2" })
            {
                var mode = File.GetUnixFileMode(Path.Combine(_folder.Path, $"{name}.pfx"));
                Assert.Equal((name, UnixFileMode.UserRead | UnixFileMode.UserWrite), (name, mode));
            }
        }
    }

    [Fact]
    [Trait("Category", "Gate")]
    public void Certificates_do_not_outlive_the_CA_and_an_expired_CA_issues_none()
    {
        using var authority = ShortKeys.Open(_folder.Path);
        using var late = X509CertificateLoader.LoadPkcs12FromFile(
            authority.Issue("late", DateTimeOffset.UtcNow.AddMonths(114)), null);
        Assert.InRange(late.NotAfter, DateTime.Now.AddMonths(119), DateTime.Now.AddMonths(121));
        Assert.Contains(
            "expired",
            Assert.Throws<CryptographicException>(() => authority.Issue("later", DateTimeOffset.UtcNow.AddYears(11))).Message,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("secrets")]
    [InlineData("Secrets-2")]
    [Trait("Category", "Gate")]
    public async Task A_renewal_keeps_a_secrets_certificate_and_says_so(string name)
    {
        using var authority = ShortKeys.Open(_folder.Path);
        var (secrets, node) = (authority.Issue(name), authority.Issue("node"));
        var (oldSecrets, oldNode) = (await File.ReadAllBytesAsync(secrets), await File.ReadAllBytesAsync(node));

        var (code, _, error) = await CreateAsync("--yes", "--name", name, "node");

        Assert.Equal(0, code);
        Assert.Matches($"^Kept .*{name}.pfx.*\n$", error);
        Assert.Equal(oldSecrets, await File.ReadAllBytesAsync(secrets));
        Assert.NotEqual(oldNode, await File.ReadAllBytesAsync(node));
    }

    [Theory]
    [InlineData(20, 0)]
    [InlineData(-1, 1)]
    public async Task A_CA_that_cannot_give_a_full_year_is_reported_with_its_date_and_how_to_replace_it(int days, int exitCode)
    {
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=old", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, true, 0, true));
        var end = DateTimeOffset.UtcNow.AddDays(days);
        using var old = request.CreateSelfSigned(end.AddYears(-2), end);
        await File.WriteAllBytesAsync(Path.Combine(_folder.Path, "authority.pfx"), old.Export(X509ContentType.Pkcs12));

        var (code, _, error) = await CreateAsync("--name", "node");

        Assert.Equal(exitCode, code);
        Assert.Matches($"{end:yyyy-MM-dd}.*replace the CA", error);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task A_renewal_in_a_folder_without_the_private_key_of_the_CA_changes_nothing()
    {
        using var authority = ShortKeys.Open(_folder.Path);
        authority.Issue("node");
        File.Delete(Path.Combine(_folder.Path, "authority.pfx"));
        var before = Files();

        var (code, _, error) = await CreateAsync("--yes", "--name", "node");

        Assert.Equal(1, code);
        Assert.Contains("authority.pfx", error, StringComparison.Ordinal);
        Assert.Equal(before, Files());

        List<byte[]> Files() => [.. Directory.GetFiles(_folder.Path).Order(StringComparer.Ordinal).Select(File.ReadAllBytes)];
    }

    [Theory]
    [InlineData("../outside")]
    [InlineData("authority")]
    [InlineData("")]
    [Trait("Category", "Gate")]
    public async Task Invalid_name_is_rejected_and_no_files_are_created(string name)
    {
        Assert.Equal(1, (await CommandRunner.RunAsync("certificates", "create", _folder.Path, "--name", name)).Code);
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path));
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task Wrong_CA_password_issues_nothing()
    {
        ShortKeys.Open(_folder.Path, "trial").Dispose();
        Assert.Equal(1, (await CommandRunner.RunAsync("certificates", "create", _folder.Path, "--name", "node-2", "--password", "other")).Code);
        Assert.False(File.Exists(Path.Combine(_folder.Path, "node-2.pfx")));
    }

    private Task<(int Code, string Output, string Error)> CreateAsync(params string[] options) =>
        CommandRunner.RunAsync(["certificates", "create", _folder.Path, .. options]);
}
