using System.CommandLine;
using Webhook.Domain;

namespace Webhook.Cli;

/// <summary>The options that name certificate files, which are converted to the PEM text that the API takes.</summary>
internal sealed class CertificateArguments
{
    private readonly Option<string[]> _certificate = new("--client-certificate")
    {
        Description =
            "Client certificate file (PKCS #12, PEM or DER), which may include the key; repeat for issuers; \"\" removes it",
    };

    private readonly Option<string?> _key = new("--client-key")
    {
        Description = "Private key file, if the key is not in the certificate's file",
    };

    private readonly Option<string?> _password = new("--certificate-password")
    {
        Description = "Password of a PKCS #12 file or an encrypted key; - reads it from standard input",
    };

    private readonly Option<string[]> _trusted = new("--trusted-ca")
    {
        Description = "Root certificate file of the endpoint's private CA; repeat for several; \"\" removes it",
    };

    public IEnumerable<Option> Options => [_certificate, _key, _password, _trusted];

    /// <summary>A value is null if its option was omitted. Prints an error and returns false on failure.</summary>
    public bool TryRead(ParseResult parsed, out (string? Certificate, string? Key, string? TrustedCa) pem)
    {
        pem = default;
        if (!StdinSecret.TryRead(parsed, _password, out var password))
        {
            return false;
        }

        try
        {
            pem = (
                Read(_certificate, parsed.GetValue(_certificate), password, ToPem),
                Read(_key, parsed.GetValue(_key) is { } key ? [key] : null, password, ToPem),
                Read(_trusted, parsed.GetValue(_trusted), password, file => file.Certificates));
            return true;
        }
        catch (FormatException e)
        {
            Console.Error.WriteLine(TerminalText.Escape(e.Message));
            return false;
        }

        static string ToPem(CertificateFile file) => file.Certificates + file.Key?.Value;
    }

    private string? Read(Option option, string[]? paths, string? password, Func<CertificateFile, string> select) =>
        paths switch
        {
            null or [] => null,
            [""] => "",
            // Empty text would remove the setting.
            _ => string.Concat(paths.Select(path => select(ReadFile(option, path, password)))) is { Length: > 0 } text
                ? text
                : throw new FormatException($"{option.Name}: The file contains only a private key. Choose a certificate."),
        };

    private CertificateFile ReadFile(Option option, string path, string? password)
    {
        if (path.Contains("-----BEGIN", StringComparison.Ordinal))
        {
            throw new FormatException($"{option.Name}: Expected the path of a file, not its content.");
        }

        try
        {
            using var file = File.OpenRead(path);
            var content = new byte[CertificateFile.MaxBytes + 1];
            var length = file.ReadAtLeast(content, content.Length, throwOnEndOfStream: false);
            return CertificateFile.Read(content[..length], password);
        }
        catch (FormatException e)
        {
            var fix = e is CertificatePasswordException ? $" Enter it with {_password.Name} -." : "";
            throw new FormatException($"{option.Name} {path}: {e.Message}{fix}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new FormatException($"{option.Name} {path}: The file cannot be read. Check its path and permissions.");
        }
    }
}
