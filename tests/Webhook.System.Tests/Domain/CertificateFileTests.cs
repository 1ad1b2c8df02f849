using System.Security.Cryptography;
using System.Text;
using Webhook.Domain;

namespace Webhook.Tests.Domain;

/// <summary>Files as OpenSSL and keytool write them.</summary>
public sealed class CertificateFileTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Every_common_format_gives_the_same_certificate_and_key()
    {
        await RunAsync("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=client -keyout key -out certificate");
        var expected = CertificateFile.Combine([Read("certificate"), Read("key")]);
        foreach (var (command, file) in new (string, CertificateFile)[]
        {
            ("pkcs12 -export -in certificate -inkey key -passout pass:secret", expected),
            ("pkcs12 -export -legacy -in certificate -inkey key -passout pass:secret", expected),
            ("x509 -in certificate -outform DER", expected with { Key = null }),
            ("x509 -in certificate -text -pubkey", expected with { Key = null }),
            ("crl2pkcs7 -nocrl -certfile certificate", expected with { Key = null }),
            ("crl2pkcs7 -nocrl -certfile certificate -outform DER", expected with { Key = null }),
            ("rsa -in key -traditional", expected with { Certificates = "" }),
            ("pkcs8 -topk8 -in key -v1 PBE-SHA1-3DES -passout pass:secret", expected with { Certificates = "" }),
        })
        {
            await RunAsync($"openssl {command} -out converted");
            Assert.True(file == Read("converted"), command);
        }

        await RunAsync("openssl crl2pkcs7 -nocrl -certfile certificate -outform DER -out chain");
        Assert.All(
            ["CERTIFICATE", "X509 CERTIFICATE", "CMS", "PKCS #7 SIGNED DATA"],
            label => Assert.Equal(expected with { Key = null }, ReadText(PemEncoding.WriteString(label, BytesOf("chain")))));

        await RunAsync("openssl rsa -in key -outform DER -out der");
        Assert.Contains("PEM", ErrorOf("der"), StringComparison.Ordinal);
        await RunAsync("openssl x509 -in certificate -trustout -addtrust clientAuth -out trusted");
        Assert.Contains("TRUSTED CERTIFICATE", ErrorOf("trusted"), StringComparison.Ordinal);
        await RunAsync($"openssl pkcs8 -topk8 -in key -iter {PrivateKeys.MaxIterations + 1} -passout pass:secret -out slow");
        Assert.Contains("iterations", ErrorOf("slow"), StringComparison.Ordinal);
        await RunAsync("openssl pkcs8 -topk8 -in key -scrypt -passout pass:secret -out scrypt");
        Assert.Contains("encryption", ErrorOf("scrypt"), StringComparison.Ordinal);
        await RunAsync("openssl req -new -key key -subj /CN=client -out request");
        Assert.Contains("CSR", ErrorOf("request"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Ed25519")]
    [InlineData("RSA-PSS")]
    public async Task An_unsupported_key_type_is_named_in_every_format(string type)
    {
        await RunAsync($"openssl req -x509 -newkey {type.ToLowerInvariant()} -nodes -subj /CN=client -keyout key -out certificate");
        await RunAsync("openssl pkcs8 -topk8 -in key -passout pass:secret -out encrypted");
        await RunAsync("openssl pkcs12 -export -in certificate -inkey key -passout pass:secret -out pfx");
        Assert.All(["key", "encrypted", "pfx"], name => Assert.Contains(type, ErrorOf(name), StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_key_with_traditional_encryption_is_refused_with_a_command_that_converts_it()
    {
        await RunAsync("openssl genrsa -traditional -aes256 -passout pass:secret -out FILE");
        var error = ErrorOf("FILE");
        await RunAsync($"{error[error.IndexOf("openssl", StringComparison.Ordinal)..]} -passin pass:secret -passout pass:secret");
        Assert.NotNull(Read("new.key").Key);
    }

    [Fact]
    public async Task A_Java_keystore_is_named_with_a_command_that_converts_it()
    {
        await RunAsync("keytool -genkeypair -keyalg EC -dname CN=client -storetype JKS -keystore FILE -storepass secret -keypass secret");
        var error = ErrorOf("FILE");
        await RunAsync($"{error[error.IndexOf("keytool", StringComparison.Ordinal)..]} -srcstorepass secret -deststorepass secret");
        Assert.NotNull(Read("converted.p12").Key);
    }

    private static CertificateFile ReadText(string text) => CertificateFile.Read(Encoding.UTF8.GetBytes(text), "secret");

    private byte[] BytesOf(string name) => File.ReadAllBytes(Path.Combine(_folder.Path, name));

    private CertificateFile Read(string name) => CertificateFile.Read(BytesOf(name), "secret");

    private string ErrorOf(string name) => Assert.Throws<FormatException>(() => Read(name)).Message;

    private async Task RunAsync(string command)
    {
        var words = command.Split(' ');
        var (code, output, error) = await CommandRunner.RunProgramAsync(words[0], _folder.Path, words[1..]);
        Assert.True(code == 0, output + error);
    }
}
