using System.CommandLine;
using System.Security.Cryptography;

namespace Webhook.Cli;

/// <summary><c>certificates create FOLDER</c>: creates a CA, and certificates for remoting and key encryption.</summary>
internal static class CertificateCommands
{
    public static Command Create() =>
        new("certificates", "Certificates for remoting, and for the keys of secrets") { CreateCommand() };

    private static Command CreateCommand()
    {
        var folder = new Argument<string>("folder")
        {
            Description =
                "Where the files go. The authority's key is among them, so it is not for nodes. One that is there already issues "
                    + "the new ones",
        };
        var names = new Option<string[]>("--name")
        {
            Description = "A certificate's name, and that of its file; by default node, sender and secrets",
            DefaultValueFactory = _ => ["node", "sender", "secrets"],
            AllowMultipleArgumentsPerToken = true,
        };
        var password = new Option<string?>("--password")
        {
            Description = "Password of the .pfx files; - reads it from standard input; none by default",
        };
        var command = new Command(
            "create", "Make an authority (authority.pem) and a certificate with its key (NAME.pfx) for each name")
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
                || n == DevelopmentCertificates.Name
                || !n.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-')
            ) is
            { } invalid)
        {
            Console.Error.WriteLine(
                $"name: '{invalid}' cannot be used; write letters, digits, '.', '_' or '-', and not {DevelopmentCertificates.Name}."
            );
            return 1;
        }

        try
        {
            if (names.Where(n => File.Exists(DevelopmentCertificates.PathOf(folder, n))).ToList() is { Count: > 0 } replaced)
            {
                Confirmation.Ask(
                    parsed,
                    $"The folder has {string.Join(", ", replaced)} already. Each gets a new key, and what only the old one opens "
                        + "is lost.");
            }

            using var authority = DevelopmentCertificates.Open(folder, password);
            foreach (var name in names)
            {
                Console.WriteLine(authority.Issue(name));
            }

            Console.WriteLine(authority.CertificatePath);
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
}
