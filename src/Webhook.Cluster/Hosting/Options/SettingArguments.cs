using Webhook.Cli;

namespace Webhook.Cluster.Hosting.Options;

/// <summary>
/// Detects command-line arguments and environment variables that .NET configuration would ignore or misread. Messages never
/// include a value.
/// </summary>
internal static class SettingArguments
{
    private const string Prefix = WebhookOptions.Section + "_";

    private static readonly string[] Sections = [.. typeof(WebhookOptions).GetProperties().Select(p => p.Name)];

    /// <summary>
    /// Validates <paramref name="args"/>. The accepted forms are <c>--Section:Key=value</c> and <c>--Section:Key value</c>.
    /// </summary>
    public static IEnumerable<string> Validate(string[] args)
    {
        for (var i = 0; i < args.Length; i++)
        {
            var name = GetName(args[i]);
            if (!CommandLine.IsSetting(args[i]))
            {
                yield return $"Argument {i + 1} is not a setting. Use --Section:Key=value, and quote values that contain spaces.";
            }
            else if (name.Split(':') is [var section, var key, ..] && !IsKnownRoot(section[2..]) && IsSection(key))
            {
                yield return $"{name} is unknown. Use --{WebhookOptions.Section}{name[section.Length..]}=….";
            }
            else if (name.Length == args[i].Length && (i + 1 == args.Length || CommandLine.IsSetting(args[i + 1])))
            {
                yield return $"{name} has no value. Use {name}=….";
            }
            else if (name.Length == args[i].Length)
            {
                i++;
            }
        }
    }

    /// <summary>
    /// Reports variables such as <c>Webhook_Delivery_Retries</c> that use single instead of double underscores.
    /// </summary>
    public static IEnumerable<string> Validate(IEnumerable<KeyValuePair<string, string?>> variables)
    {
        foreach (var (name, value) in variables)
        {
            var names = name.Split('_', StringSplitOptions.RemoveEmptyEntries);
            if (name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase)
                && !name.StartsWith($"{Prefix}_", StringComparison.OrdinalIgnoreCase)
                && names.Length > 2 && IsSection(names[1]) && !IsFromKubernetes(name, value))
            {
                yield return $"The environment variable {name} would be ignored. Separate its parts with double "
                    + $"underscores: {string.Join("__", names)}.";
            }
        }
    }

    private static string GetName(string argument) => argument.Split('=')[0];

    /// <summary><c>akka:cluster</c> is no misspelling of <c>Webhook:Cluster</c>, and gets a warning of its own.</summary>
    private static bool IsKnownRoot(string name) =>
        name.Equals(WebhookOptions.Section, StringComparison.OrdinalIgnoreCase)
        || name.Equals(OptionsReader.AkkaSection, StringComparison.OrdinalIgnoreCase);

    private static bool IsSection(string name) => Sections.Contains(name, StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// Recognizes the variables that Kubernetes injects for each service. For example, a service named webhook-remoting produces
    /// <c>WEBHOOK_REMOTING_PORT=tcp://…</c>.
    /// </summary>
    private static bool IsFromKubernetes(string name, string? value) =>
        name.Contains("_SERVICE_", StringComparison.Ordinal)
        || name.Contains("_PORT_", StringComparison.Ordinal)
        || value?.Contains("://", StringComparison.Ordinal) == true;
}
