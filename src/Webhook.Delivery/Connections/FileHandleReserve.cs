using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Webhook.Delivery;

/// <summary>
/// Keeps connections from taking the process's last file handles. Without a free handle, .NET cannot start a thread, and aborts
/// if the thread pool needs one.
/// </summary>
public static class FileHandleReserve
{
    /// <summary>Linux's <c>RLIMIT_NOFILE</c>.</summary>
    private const int OpenFiles = 7;

    /// <summary>Whether a new connection to an endpoint would leave too few handles for the API and the database.</summary>
    public static bool RefusesOutbound(Socket socket) => IsAmongLast(128, socket);

    /// <summary>Whether a new connection to the API would leave too few handles for the runtime.</summary>
    public static bool RefusesInbound(Socket socket) => IsAmongLast(32, socket);

    /// <summary>Linux assigns the lowest free number, so a new socket's number shows how many handles are in use.</summary>
    private static bool IsAmongLast(nuint count, Socket socket) =>
        OperatingSystem.IsLinux() && GetLimit(OpenFiles, out var limit) == 0 && (nuint)socket.Handle + count >= limit.Soft;

    [DllImport("libc", EntryPoint = "getrlimit")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int GetLimit(int resource, out Limit limit);

    private readonly record struct Limit(nuint Soft, nuint Hard);
}
