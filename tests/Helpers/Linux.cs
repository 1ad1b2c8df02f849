namespace Webhook.Tests;

/// <summary>For tests that use what only Linux has. Elsewhere <see cref="TestRun"/> leaves them out, and says why.</summary>
internal static class Linux
{
    /// <summary>The start of the reason for leaving a test out.</summary>
    public const string Needed = "This test needs Linux, for";

    /// <summary>
    /// Starts a command that creates namespaces. Other users need a user namespace for that. Root must not get one, because it
    /// would lose access to other users' folders, which may contain the checkout.
    /// </summary>
    public static string[] Unshare => Environment.IsPrivilegedProcess ? ["unshare"] : ["unshare", "--map-root-user"];

    /// <summary>Starts a command in a new network namespace that has only a loopback interface.</summary>
    public static string[] OwnNetwork => [.. Unshare, "--net", "sh", "-c", "ip link set lo up && exec \"$0\" \"$@\""];

    /// <summary>The options with which <c>nsenter</c> enters the user namespace of <see cref="Unshare"/>, if there is one.</summary>
    public static string[] EnterUser => Environment.IsPrivilegedProcess ? [] : ["--user", "--preserve-credentials"];

    /// <param name="what">What the test uses.</param>
    public static void Require(string what) => RequireUnless(false, what);

    /// <summary>For what macOS has too.</summary>
    public static void RequireOnWindows(string what) => RequireUnless(OperatingSystem.IsMacOS(), what);

    /// <summary>For addresses such as 127.0.0.2, which Windows has too.</summary>
    public static void RequireLoopbackRange() => RequireUnless(OperatingSystem.IsWindows(), "several loopback addresses");

    private static void RequireUnless(bool isAvailable, string what)
    {
        if (!isAvailable && !OperatingSystem.IsLinux())
        {
            throw new PlatformNotSupportedException($"{Needed} {what}.");
        }
    }
}
