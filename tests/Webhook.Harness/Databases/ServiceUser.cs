namespace Webhook.Harness.Databases;

/// <summary>Database servers refuse to run as root, so root starts them as <c>nobody</c>, a user that exists without their packages.</summary>
public static class ServiceUser
{
    private const string Nobody = "65534";

    /// <summary>The prefix of a command that runs as this user.</summary>
    public static string[] Launcher => Environment.IsPrivilegedProcess ? ["setpriv", $"--reuid={Nobody}", $"--regid={Nobody}", "--clear-groups", "--"] : [];

    /// <summary>Makes this user the owner of a folder and its contents.</summary>
    public static Task OwnAsync(string folder) =>
        Environment.IsPrivilegedProcess ? ToolRun.OfAsync("chown", "-R", $"{Nobody}:{Nobody}", folder) : Task.CompletedTask;
}
