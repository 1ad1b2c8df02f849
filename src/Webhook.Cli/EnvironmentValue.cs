namespace Webhook.Cli;

internal static class EnvironmentValue
{
    /// <summary>Reads a variable whose value is never enclosed in quotes, such as a URL. Returns null if it is not set.</summary>
    public static string? Read(string name) => Environment.GetEnvironmentVariable(name) is { } value ? Unquote(value) : null;

    /// <summary>systemd and shells remove the quotes in an environment file, but Docker keeps them.</summary>
    public static string Unquote(string value) =>
        value.Trim() is [('"' or '\'') and var first, .. var text, var last] && last == first ? text : value;
}
