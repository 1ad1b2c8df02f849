using System.CommandLine;
using System.Security.Cryptography;

namespace Webhook.Cli;

/// <summary><c>certificates create FOLDER</c>: creates a CA, and certificates for remoting and key encryption.</summary>
internal static class CertificateCommands
{
    public static Command Create() => new(
        "certificates", "Create certificates for remoting and key encryption") { CreateCommand() };

    private static Command CreateCommand()
    {
        var folder = new Argument<string>("folder")
        {
            Description =
                "Output folder. An existing CA in it is reused. It holds the CA's private key, so do not copy it to nodes",
        };
        var names = new Option<string[]>("--name")
        {
            Description = "Certificate name, also used as the file name. Existing secrets*.pfx files are never replaced",
            DefaultValueFactory = _ => ["node", "sender", "secrets"],
            AllowMultipleArgumentsPerToken = true,
        };
        var password = new Option<string?>("--password")
        {
            Description = "Password for the .pfx files (default: none); - reads it from standard input",
        };
        var command = new Command(
            "create", "Create a CA (authority.pem), and a certificate with its private key (NAME.pfx) for each name")
        {
            folder,
            names,
            password,
            Confirmation.Yes,
        };
        command.SetAction(parsed =>
            StdinSecret.TryRead(parsed, password, out var secret)
                ? Run(parsed, parsed.GetRequiredValue(folder), parsed.GetValue(names)!, secret)
                : 1);
        return command;
    }

    private static int Run(ParseResult parsed, string folder, string[] names, string? password)
    {
        if (names.FirstOrDefault(n =>
                n.Length == 0
                || n == CertificateAuthority.Name
                || !n.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-')
            ) is
            { } invalid)
        {
            Console.Error.WriteLine(
                $"name: '{invalid}' is invalid. Use letters, digits, '.', '_' or '-'. "
                + $"The name {CertificateAuthority.Name} is reserved.");
            return 1;
        }

        try
        {
            if (HasCertificatesWithoutCa(folder))
            {
                Console.Error.WriteLine(
                    "folder: The CA's private key, authority.pfx, is missing. To renew certificates, use the original folder. "
                    + "To create a new CA, use a new folder.");
                return 1;
            }

            var existing = names.Where(name => File.Exists(CertificateAuthority.PathOf(folder, name))).ToList();
            var kept = existing.FindAll(IsForSecrets);
            if (existing.Except(kept).ToList() is { Count: > 0 } replaced)
            {
                Confirmation.Ask(
                    parsed,
                    $"This overwrites {string.Join(", ", replaced)} with new keys. Data that only the old keys can decrypt "
                    + "will be lost.");
            }

            using var authority = CertificateAuthority.Open(folder, password);
            foreach (var name in names)
            {
                Console.WriteLine(kept.Contains(name) ? CertificateAuthority.PathOf(folder, name) : authority.Issue(name));
            }

            Console.WriteLine(authority.CertificatePath);
            foreach (var name in kept)
            {
                Console.Error.WriteLine(
                    $"Kept the existing {name}.pfx, because customers' secrets cannot be decrypted without it. This certificate "
                    + "needs no renewal: it keeps working after it expires.");
            }

            if (!names.All(IsForSecrets) && authority.ShortensCertificates(DateTimeOffset.UtcNow))
            {
                Console.Error.WriteLine(
                    $"Warning: The new certificates expire with their CA on {authority.ExpiresAt:yyyy-MM-dd}, instead of after a "
                    + $"year. {CertificateAuthority.ReplacementSteps}");
            }

            return 0;
        }
        catch (DeclinedException e)
        {
            Console.Error.WriteLine(e.Message);
            return 1;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            Console.Error.WriteLine($"folder: {e.Message}");
            return 1;
        }
    }

    /// <summary>Includes successors such as <c>secrets-2</c>. Some file systems ignore case.</summary>
    private static bool IsForSecrets(string name) => name.StartsWith("secrets", StringComparison.OrdinalIgnoreCase);

    /// <summary>A node's folder looks like this. A new CA would replace the CA that the rest of the cluster trusts.</summary>
    public static bool HasCertificatesWithoutCa(string folder) =>
        File.Exists(Path.Combine(folder, $"{CertificateAuthority.Name}.pem"))
        && !File.Exists(CertificateAuthority.PathOf(folder, CertificateAuthority.Name))
        && Directory.EnumerateFiles(folder, "*.pfx").Any();
}
