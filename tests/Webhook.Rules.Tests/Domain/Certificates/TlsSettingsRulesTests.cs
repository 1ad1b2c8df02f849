using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Webhook.Domain;
using Webhook.Domain.Commands;

namespace Webhook.Tests.Domain.Certificates;

public sealed class TlsSettingsRulesTests
{
    private static readonly TestCertificate Root = TestCertificate.Create("Root", isCa: true);
    private static readonly TestCertificate Issuer = TestCertificate.Create("Issuer", Root, isCa: true);
    private static readonly TestCertificate Client = TestCertificate.Create("Client", Issuer, usage: TestCertificate.ClientOnly);
    private static readonly TestCertificate Other = TestCertificate.Create("Other");

    [Fact]
    public void One_text_in_any_order_is_split_into_an_ordered_chain_and_its_key()
    {
        var text = $"\ufeffBag Attributes\n{Root.Pem}{Other.Pem}{Client.Key}{Client.Pem}{Issuer.Pem}{Root.Pem}".ReplaceLineEndings("\r\n");
        var change = Normalize(SettingsChange.None with { ClientCertificate = text }).Value!;
        Assert.Equal((Client.Pem + Issuer.Pem + Root.Pem, Client.Key), (change.ClientCertificate.Value, change.ClientKey.Value!.Value));
    }

    [Fact]
    public void Half_a_pair_is_completed_from_the_stored_settings_and_removing_one_half_removes_both()
    {
        var stored = new TlsSettings(Client.Pem, new Secret(Client.Key), null);
        Assert.Equal(stored, After(SettingsChange.None with { ClientCertificate = Client.Pem }));
        Assert.Equal(stored, After(SettingsChange.None with { ClientKey = new Secret(Client.Key) }));
        Assert.Null(After(SettingsChange.None with { ClientCertificate = null }));
        Assert.Null(After(SettingsChange.None with { ClientKey = null }));
        Assert.Equal("client_key", Normalize(SettingsChange.None with { ClientCertificate = Other.Pem }, stored).Rejection!.Field);

        TlsSettings? After(SettingsChange change) => TlsSettingsRules.After(stored, Normalize(change, stored).Value!);
    }

    [Fact]
    public void A_changed_CA_ends_a_suspension()
    {
        var subscription = TestSubscription.Suspended();
        var posts = subscription.Posts.Count;
        var change = SettingsChange.None with { TrustedCa = Root.Pem };
        subscription.Do(new PutSubscription(TestSubscription.Id, change, Discard: null));
        Assert.True(subscription.Posts.Count > posts);
    }

    [Fact]
    public void Unusable_certificates_are_rejected_with_their_reason()
    {
        var (expired, server) = (TestCertificate.Create("Old", days: -1), TestCertificate.Create("Web", usage: TestCertificate.ServerOnly));
        foreach (var (certificate, key, field, word) in new (string?, string?, string, string)[]
        {
            (Client.Pem, Other.Key, "client_key", "does not match"),
            (Client.Pem, null, "client_key", "missing"),
            (null, Client.Key, "client_certificate", "missing"),
            (Client.Pem, Client.Pem, "client_key", "No private key"),
            (Client.Pem, EncryptedKey(), "client_key", "encrypted"),
            (expired.Pem, expired.Key, "client_certificate", "expired"),
            (server.Pem, server.Key, "client_certificate", "client authentication"),
            (Client.Pem[..200], Client.Key, "client_certificate", "damaged"),
            ("client.pem", Client.Key, "client_certificate", "PEM"),
            (Client.Pem + Other.Key, Client.Key, "client_certificate", "several"),
        })
        {
            var rejection = Normalize(SettingsChange.None with
            {
                ClientCertificate = certificate,
                ClientKey = key is null ? null : new Secret(key)
            }).Rejection!;
            Assert.Equal(field, rejection.Field);
            Assert.Contains(word, rejection.Detail, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(1_024, "client_certificate")]
    [InlineData(2_048, null)]
    public void An_RSA_key_needs_2048_bits(int bits, string? rejectedField)
    {
        using var key = RSA.Create(bits);
        using var certificate = new CertificateRequest("CN=Client", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        var change = SettingsChange.None with
        {
            ClientCertificate = certificate.ExportCertificatePem(),
            ClientKey = new Secret(key.ExportPkcs8PrivateKeyPem()),
        };

        Assert.Equal(rejectedField, Normalize(change).Rejection?.Field);
    }

    [Fact]
    public void Trusted_CA_needs_a_valid_root_and_never_keeps_a_key()
    {
        Assert.Equal(Root.Pem, Trust(Root.Key + Root.Pem).Value!.TrustedCa.Value);
        Assert.Contains("CN=Root", Trust(Issuer.Pem).Rejection!.Detail, StringComparison.Ordinal);
        Assert.Contains("expired", Trust(TestCertificate.Create("Old", days: -1).Pem).Rejection!.Detail, StringComparison.Ordinal);

        static Result<SettingsChange> Trust(string text) => Normalize(SettingsChange.None with { TrustedCa = text });
    }

    [Fact]
    public void A_private_key_that_is_given_as_the_trusted_CA_is_rejected_with_advice()
    {
        var rejection = Normalize(SettingsChange.None with { TrustedCa = Root.Key }).Rejection;

        Assert.Equal((CommandError.Invalid, "trusted_ca"), (rejection?.Reason, rejection?.Field));
        Assert.Contains("private key", rejection!.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void The_chain_follows_signatures_when_a_CA_was_renewed_with_a_new_key()
    {
        var renewedRoot = TestCertificate.Create("Root", isCa: true, days: 900);
        var renewedIssuer = TestCertificate.Create("Issuer", Root, isCa: true, days: 900);
        Assert.Equal(Client.Pem + Issuer.Pem + Root.Pem, ChainOf(renewedIssuer.Pem + renewedRoot.Pem + Root.Pem + Issuer.Pem));
        Assert.Equal(Client.Pem, ChainOf(renewedIssuer.Pem + Root.Pem));

        static string? ChainOf(string issuers) =>
            Normalize(SettingsChange.None with { ClientCertificate = issuers + Client.Pem + Client.Key }).Value!.ClientCertificate.Value;
    }

    [Fact]
    public void A_trusted_intermediate_without_the_root_that_signed_it_causes_a_warning()
    {
        Assert.Empty(TlsSettingsRules.MissingRootWarnings(Issuer.Pem + Root.Pem + Other.Pem));
        foreach (var root in new[] { Other, TestCertificate.Create("Root", isCa: true) })
        {
            Assert.Matches("CN=Issuer.*CN=Root", Assert.Single(TlsSettingsRules.MissingRootWarnings(root.Pem + Issuer.Pem)));
        }
    }

    [Theory]
    [InlineData("CERTIFICATE REQUEST", "CSR")]
    [InlineData("NEW CERTIFICATE REQUEST", "CSR")]
    [InlineData("X509 CRL", "CRL")]
    [InlineData("RSA PUBLIC KEY", "No certificate")]
    [InlineData("X9.42 DH PARAMETERS", "No certificate")]
    [InlineData("DSA PARAMETERS", "No certificate")]
    public void A_block_that_is_neither_a_certificate_nor_a_key_is_skipped_but_refused_alone(string label, string error)
    {
        static CertificateFile Read(string text) => CertificateFile.Read(Encoding.UTF8.GetBytes(text), null);

        var block = $"-----BEGIN {label}-----\nMAA=\n-----END {label}-----\n";

        Assert.Equal(Read(Client.Key + Client.Pem), Read(block + Client.Key + Client.Pem));
        Assert.Equal(Read(Root.Pem), Read(Root.Pem + block));
        Assert.Equal(Read(Client.Key), Read(Client.Key + block));
        Assert.Contains(error, Assert.Throws<FormatException>(() => Read(block)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Text_that_is_still_encoded_is_refused_with_its_cause()
    {
        static string ErrorOf(string text) =>
            Assert.Throws<FormatException>(() => CertificateFile.Read(Encoding.UTF8.GetBytes(text), null)).Message;

        Assert.Contains("PKCS #12", ErrorOf(Convert.ToBase64String(Client.ToPkcs12(null))), StringComparison.Ordinal);
        Assert.Contains("escapes", ErrorOf(JsonSerializer.Serialize(Client.Pem + Client.Key)), StringComparison.Ordinal);
    }

    [Fact]
    public void Names_keep_their_spaces_but_no_invisible_characters() =>
        Assert.Equal("CN=Example Root CA", CertificateView.OfChain(TestCertificate.Create("Example Root\u202e CA").Pem)!.Subject);

    [Theory]
    [InlineData(31, 0)]
    [InlineData(30, 2)]
    [InlineData(-1, 2)]
    public void Warnings_start_30_days_before_the_expiry(int daysLeft, int warnings)
    {
        var view = CertificateView.OfChain(Client.Pem)!;
        Assert.Equal(warnings, TlsSettingsRules.ExpiryWarnings(view, [view], view.ExpiresAt.AddDays(-daysLeft)).Count());
    }

    [Fact]
    public void Encrypted_files_need_their_password()
    {
        foreach (var file in new[]
        {
            Client.ToPkcs12("pässword"),
            Encoding.UTF8.GetBytes(Client.Pem + EncryptedKey()),
            [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(EncryptedKey() + Client.Pem)]
        })
        {
            var read = CertificateFile.Read(file, "pässword");
            Assert.Equal(Client.Pem, read.Certificates);
            using var certificate = Client.Load();
            Assert.True(PrivateKeys.Matches(read.Key!.Value, certificate));
            Assert.Throws<CertificatePasswordException>(() => CertificateFile.Read(file, null));
            Assert.Throws<CertificatePasswordException>(() => CertificateFile.Read(file, "wrong"));
        }
    }

    [Fact]
    public void Damaged_files_cause_only_format_errors()
    {
        using var certificate = Client.Load();
        foreach (var file in new[] { certificate.RawData, Client.ToPkcs12(null), Encoding.UTF8.GetBytes(Client.Key) })
        {
            for (var i = 0; i < file.Length; i += 7)
            {
                byte[] flipped = [.. file[..i], (byte)~file[i], .. file[(i + 1)..]];
                Assert.All(
                    [file[..i], flipped],
                    damaged => Assert.True(
                        Record.Exception(() => CertificateFile.Read(damaged, null)) is null or FormatException));
            }
        }
    }

    private static string EncryptedKey()
    {
        using var key = ECDsa.Create();
        key.ImportFromPem(Client.Key);
        return $"{key.ExportEncryptedPkcs8PrivateKeyPem("pässword", new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1))}\n";
    }

    private static Result<SettingsChange> Normalize(SettingsChange change, TlsSettings? stored = null) =>
        TlsSettingsRules.Normalize(change, stored ?? TlsSettings.None, DateTimeOffset.UtcNow);
}
