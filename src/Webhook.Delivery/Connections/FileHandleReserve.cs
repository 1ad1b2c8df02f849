using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Webhook.Delivery;

/// <summary>
/// Keeps connections to endpoints from taking the process's last file handles. Without a free handle, .NET cannot start a thread,
/// and aborts if the thread pool needs one.
/// </summary>
internal static class FileHandleReserve
{
    private const int Size = 64;

    /// <summary>Linux's <c>RLIMIT_NOFILE</c>.</summary>
    private const int OpenFiles = 7;

    /// <summary>Linux assigns the lowest free number, so a new socket's number shows how many handles are in use.</summary>
    public static bool Contains(Socket socket) =>
        OperatingSystem.IsLinux() && GetLimit(OpenFiles, out var limit) == 0 && (nuint)socket.Handle + Size >= limit.Soft;

    [DllImport("libc", EntryPoint = "getrlimit")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int GetLimit(int resource, out Limit limit);

    private readonly record struct Limit(nuint Soft, nuint Hard);
}
