using Webhook.Cli;

namespace Webhook.Cluster.Hosting.Options;

/// <summary>
/// Settings given as arguments or environment variables in a way that the framework ignores or misreads. No sentence repeats a
/// value.
/// </summary>
internal static class SettingArguments
{
    private const string Prefix = WebhookOptions.Section + "_";

    private static readonly string[] Sections = [.. typeof(WebhookOptions).GetProperties().Select(p => p.Name)];

    /// <summary>
    /// What is wrong with <paramref name="args"/>, of which the framework takes <c>--Section:Key=value</c> and <c>--Section:Key
    /// value</c>.
    /// </summary>
    public static IEnumerable<string> FaultsOf(string[] args)
    {
        for (var i = 0; i < args.Length; i++)
        {
            var name = NameOf(args[i]);
            if (!CommandLine.IsSetting(args[i]))
            {
                yield return $"Argument {i + 1} is no setting; write each as --Section:Key=value, in quotes where the value "
                    + "holds blanks.";
            }
            else if (name.Split(':') is [var section, var key, ..]
                && !section[2..].Equals(WebhookOptions.Section, StringComparison.OrdinalIgnoreCase)
                && IsSection(key))
            {
                yield return $"{name} is unknown; write --{WebhookOptions.Section}{name[section.Length..]}=….";
            }
            else if (name.Length == args[i].Length && (i + 1 == args.Length || CommandLine.IsSetting(args[i + 1])))
            {
                yield return $"{name} has no value; write {name}=….";
            }
            else if (name.Length == args[i].Length)
            {
                i++;
            }
        }
    }

    /// <summary>Variables such as <c>Webhook_Delivery_Retries</c>, which need two underscores between names.</summary>
    public static IEnumerable<string> FaultsOf(IEnumerable<KeyValuePair<string, string?>> variables)
    {
        foreach (var (name, value) in variables)
        {
            var names = name.Split('_', StringSplitOptions.RemoveEmptyEntries);
            if (name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase)
                && !name.StartsWith($"{Prefix}_", StringComparison.OrdinalIgnoreCase)
                && names.Length > 2 && IsSection(names[1]) && !IsOfKubernetes(name, value))
            {
                yield return $"The environment variable {name} is ignored; write two underscores between "
                    + $"names: {string.Join("__", names)}.";
            }
        }
    }

    private static string NameOf(string argument) => argument.Split('=')[0];

    private static bool IsSection(string name) => Sections.Contains(name, StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// Kubernetes describes a service named webhook-remoting, say, to all containers as <c>WEBHOOK_REMOTING_PORT=tcp://…</c> and
    /// others.
    /// </summary>
    private static bool IsOfKubernetes(string name, string? value) =>
        name.Contains("_SERVICE_", StringComparison.Ordinal)
        || name.Contains("_PORT_", StringComparison.Ordinal)
        || value?.Contains("://", StringComparison.Ordinal) == true;
}
