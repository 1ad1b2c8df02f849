using System.Security.Cryptography.X509Certificates;
using Webhook.Messages;

namespace Webhook.Tests.Messages.Security;

[Trait("Category", "Gate")]
public sealed class ClusterTlsTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Only_certificates_from_the_CA_are_accepted_with_a_30_day_grace_period()
    {
        using var authority = ShortKeys.Open(Path.Combine(_folder.Path, "ours"));
        using var strangers = ShortKeys.Open(Path.Combine(_folder.Path, "theirs"));
        var tls = ClusterTls.Load(authority.Issue("node"), null, authority.CertificatePath);
        using var strange = X509CertificateLoader.LoadPkcs12FromFile(strangers.Issue("node"), null);
        DateTimeOffset end = tls.Certificate.NotAfter;

        Assert.Equal(end, tls.EndsAt);
        Assert.Equal(end, tls.GetExpiry(tls.Certificate, end.AddDays(-1)));
        Assert.Equal(end, tls.GetExpiry(tls.Certificate, end.AddDays(29)));
        Assert.Null(tls.GetExpiry(tls.Certificate, end.AddDays(31)));
        Assert.Null(tls.GetExpiry(tls.Certificate, tls.Certificate.NotBefore.AddHours(-1)));
        Assert.Null(tls.GetExpiry(strange, end.AddDays(-1)));
        Assert.Null(tls.GetExpiry(strange, end.AddDays(1)));
    }

    [Fact]
    public void New_CA_is_trusted_as_soon_as_it_is_in_the_file()
    {
        using var old = ShortKeys.Open(Path.Combine(_folder.Path, "old"));
        using var next = ShortKeys.Open(Path.Combine(_folder.Path, "next"));
        var tls = ClusterTls.Load(old.Issue("node"), null, old.CertificatePath);
        using var renewed = X509CertificateLoader.LoadPkcs12FromFile(next.Issue("node"), null);
        Assert.False(tls.IsOfAuthority(renewed));

        // Versions before 0.12.0 wrote no final line break.
        var oldPem = File.ReadAllText(old.CertificatePath).Trim();
        File.WriteAllText(old.CertificatePath, oldPem + File.ReadAllText(next.CertificatePath));
        Assert.True(tls.IsOfAuthority(renewed));
        Assert.True(tls.IsOfAuthority(tls.Certificate));

        File.Copy(next.CertificatePath, old.CertificatePath, overwrite: true);
        Assert.True(tls.IsOfAuthority(tls.Certificate));
    }
}
