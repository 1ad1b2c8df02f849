using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Webhook.Cluster.Clustering;

/// <summary>Ends the process without a signal, because Linux ignores those that a container's process 1 sends itself.</summary>
internal static class ProcessExit
{
    /// <summary>The exit code that shells report for <c>SIGKILL</c>.</summary>
    public const int Killed = 137;

    /// <summary>The exit code that shells report for <c>SIGABRT</c>.</summary>
    private const int Aborted = 134;

    /// <summary>Prints <paramref name="reason"/> and exits without any cleanup.</summary>
    public static void Now(int code, string reason)
    {
        try
        {
            Console.Error.WriteLine(reason);
            // Blocks for at most one second if the output is not being read.
            Console.Error.Flush();
        }
        finally
        {
            Now(code);
        }
    }

    /// <summary>Exits without any cleanup. <see cref="Environment.Exit"/> lets other threads run meanwhile.</summary>
    public static void Now(int code)
    {
        if (!OperatingSystem.IsWindows())
        {
            Exit(code);
        }

        using var self = Process.GetCurrentProcess();
        self.Kill();
        Thread.Sleep(Timeout.Infinite);
    }

    /// <summary>Makes process 1 exit on an unhandled exception, for which the runtime would send itself <c>SIGABRT</c>.</summary>
    public static void OnUnhandledException()
    {
        if (Environment.ProcessId == 1)
        {
            AppDomain.CurrentDomain.UnhandledException += (_, e) => Now(Aborted, $"Unhandled exception. {e.ExceptionObject}");
        }
    }

    [DllImport("libc", EntryPoint = "_exit")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern void Exit(int code);
}
