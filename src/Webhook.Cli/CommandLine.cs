using System.CommandLine;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using Webhook.Cli.Demo;
using Webhook.Cli.Recovery;
using Webhook.Cli.Sample;
using Webhook.Domain;

namespace Webhook.Cli;

/// <summary>Defines and runs the CLI's commands. Without a command, the program starts a node instead.</summary>
internal static class CommandLine
{
    public const string UrlHint = "--url is the URL of a node; to set a subscription's endpoint, use --callback-url.";

    public const string UrlVariable = "WEBHOOK_URL";

    /// <summary>The URL of the node that commands connect to.</summary>
    public static readonly Option<Uri> Url = new("--url")
    {
        Description = $"URL of a node, not of an endpoint (environment variable: {UrlVariable})",
        Recursive = true,
        DefaultValueFactory = result => EnvironmentValue.Read(UrlVariable) is { Length: > 0 } text
            ? ParseUrl(result, text, $"The environment variable {UrlVariable}")
            : new Uri("http://127.0.0.1:8080"),
        // System.CommandLine has no built-in conversion to Uri.
        CustomParser = result => ParseUrl(result, result.Tokens.Single().Value, "--url"),
    };

    /// <summary>The API key. The environment variable is not the option's default value, because help prints defaults.</summary>
    public static readonly Option<string?> Key = new("--key")
    {
        Description =
            $"API key (environment variable: {KeyVariable}). Required role: sender for event send, reader for status, support "
            + "for learner data, helpdesk to test, check, retry and replay, operator for everything else",
        Recursive = true,
    };

    public const string KeyVariable = "WEBHOOK_KEY";

    /// <summary>Whether the arguments start a node: they are empty, or begin with a <c>--Section:Key=value</c> setting.</summary>
    public static bool StartsNode(string[] args) =>
        args is [] || (IsSetting(args[0]) && !IsOption(args[0], Url) && !IsOption(args[0], Key));

    /// <summary>The API key from <c>--key</c> or the environment; null if neither is set.</summary>
    /// <exception cref="ApiException">The key contains invalid characters.</exception>
    public static string? GetApiKey(ParseResult parsed)
    {
        var key = InvisibleCharacters.Trim(parsed.GetValue(Key) ?? Environment.GetEnvironmentVariable(KeyVariable) ?? "");
        return key.Length == 0 ? null
            : key.All(c => c is > ' ' and <= '~') ? key
            : throw new ApiException(
                ($"The API key in --key or {KeyVariable} contains an invalid character. "
                    + "Use printable ASCII without spaces or line breaks. "
                    + PastedKey.Check(key)).TrimEnd());
    }

    /// <summary>Whether <paramref name="argument"/> has the form of a setting: <c>--Section:Key</c>.</summary>
    public static bool IsSetting(string argument) =>
        argument.StartsWith("--", StringComparison.Ordinal) && argument.Split('=')[0].Contains(':', StringComparison.Ordinal);

    /// <summary>Runs the command and returns its exit code.</summary>
    public static async Task<int> RunAsync(string[] args, INodeHost host)
    {
        TextLayout.Prepare();
        var root = Create(host);
        if (args is [var group, "help", .. var rest] && root.Subcommands.Any(c => c.Name == group && c.Subcommands.Count > 0))
        {
            args = ["help", group, .. rest];
        }

        // Disable response files, so that values may start with @.
        var parsed = root.Parse(args, new ParserConfiguration { ResponseFileTokenReplacer = null });
        if (parsed.Action is not ParseErrorAction)
        {
            // These commands handle Ctrl+C themselves, because stopping can take longer than the library's two seconds.
            var runsHost = parsed.CommandResult.Command.Name is DemoCommand.Name or RecoverCommand.Name or RelayCommand.Name;
            return await parsed.InvokeAsync(runsHost ? new InvocationConfiguration { ProcessTerminationTimeout = null } : null);
        }

        foreach (var line in UsageErrors.Format(parsed))
        {
            Console.Error.WriteLine(line);
        }

        return 1;
    }

    public static RootCommand Create(INodeHost host) =>
        new RootCommand("Webhook.Actors. Without a command, starts a node; pass settings as --Webhook:Section:Key=value")
        {
            Url,
            Key,
            DemoCommand.Create(),
            HealthCommand.Create(host),
            ClusterCommands.Create(),
            ClusterCommands.CreateSharding(),
            SubscriptionCommands.Create(),
            EventCommands.Create(host),
            LearnerCommands.Create(),
            AuditCommands.Create(),
            OutboxCommands.Create(host),
            DatabaseCommands.Create(host),
            MailCommands.Create(),
            CertificateCommands.Create(),
            SampleCommands.Create(),
            HelpCommands.Help(),
            HelpCommands.Version(),
        }.WithHelpPages();

    private static Uri ParseUrl(ArgumentResult result, string text, string source)
    {
        if (Uri.TryCreate(text, UriKind.Absolute, out var uri)
            && (uri.Scheme == Uri.UriSchemeHttp || uri.Scheme == Uri.UriSchemeHttps))
        {
            return uri;
        }

        result.AddError($"{source} is not an HTTP URL. Use a URL such as http://127.0.0.1:8080.");
        return null!;
    }

    /// <summary>Whether <paramref name="argument"/> is <paramref name="option"/> in the form <c>--option:value</c>.</summary>
    private static bool IsOption(string argument, Option option) =>
        argument.StartsWith($"{option.Name}:", StringComparison.Ordinal);
}
