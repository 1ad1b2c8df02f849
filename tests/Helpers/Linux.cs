namespace Webhook.Tests;

/// <summary>For tests that use what only Linux has. Elsewhere <see cref="TestRun"/> leaves them out, as if a program were missing.</summary>
internal static class Linux
{
    /// <param name="what">What the test uses.</param>
    public static void Require(string what)
    {
        if (!OperatingSystem.IsLinux())
        {
            throw new PlatformNotSupportedException($"Linux is missing; install it in a virtual machine. This test needs {what}.");
        }
    }
}
