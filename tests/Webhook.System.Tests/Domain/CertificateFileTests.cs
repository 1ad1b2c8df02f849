using Webhook.Domain;

namespace Webhook.Tests.Domain;

/// <summary>Files as OpenSSL writes them.</summary>
public sealed class CertificateFileTests
{
    [Fact]
    public async Task Every_common_format_gives_the_same_certificate_and_key()
    {
        using var folder = new TempFolder();
        await OpenSslAsync("req -x509 -newkey rsa:2048 -nodes -subj /CN=client -keyout key -out certificate");
        var expected = CertificateFile.Combine([Read("certificate"), Read("key")]);
        foreach (var (command, file) in new (string, CertificateFile)[]
        {
            ("pkcs12 -export -in certificate -inkey key -passout pass:secret", expected),
            ("pkcs12 -export -legacy -in certificate -inkey key -passout pass:secret", expected),
            ("x509 -in certificate -outform DER", expected with { Key = null }),
            ("crl2pkcs7 -nocrl -certfile certificate", expected with { Key = null }),
            ("crl2pkcs7 -nocrl -certfile certificate -outform DER", expected with { Key = null }),
            ("rsa -in key -traditional", expected with { Certificates = "" }),
            ("rsa -in key -outform DER", expected with { Certificates = "" }),
            ("rsa -in key -traditional -aes256 -passout pass:secret", expected with { Certificates = "" }),
            ("rsa -in key -traditional -des3 -passout pass:secret", expected with { Certificates = "" }),
            ("pkcs8 -topk8 -in key -outform DER -passout pass:secret", expected with { Certificates = "" }),
        })
        {
            await OpenSslAsync($"{command} -out converted");
            Assert.True(file == Read("converted"), command);
        }

        await OpenSslAsync($"pkcs8 -topk8 -in key -iter {PrivateKeys.MaxIterations + 1} -passout pass:secret -out slow");
        Assert.Contains("iterations", Assert.Throws<FormatException>(() => Read("slow")).Message, StringComparison.Ordinal);

        CertificateFile Read(string name) => CertificateFile.Read(File.ReadAllBytes(Path.Combine(folder.Path, name)), "secret");

        async Task OpenSslAsync(string command)
        {
            var (code, _, error) = await CommandRunner.RunProgramAsync("openssl", folder.Path, command.Split(' '));
            Assert.True(code == 0, error);
        }
    }
}
