using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Webhook.Persistence;

/// <summary>.NET can neither read nor set a file's owner.</summary>
[SupportedOSPlatform("linux")]
internal static class FileOwner
{
    // Unlike stat, statx has the same layout on every architecture. The fields are counted in 32-bit words.
    private const int StatusWords = 64;
    private const int UserWord = 5;
    private const int GroupWord = 6;
    private const uint UserAndGroup = 0x8 | 0x10;
    private const int WorkingFolder = -100;

    /// <summary>Gives <paramref name="target"/> the owner, group and mode of the file at <paramref name="path"/>.</summary>
    /// <exception cref="IOException">This user may not give a file to that owner.</exception>
    public static void Copy(string path, SafeFileHandle target)
    {
        var status = new uint[StatusWords];
        if (ReadStatus(WorkingFolder, Encoding.UTF8.GetBytes($"{path}\0"), 0, UserAndGroup, status) != 0
            || ChangeOwner((int)target.DangerousGetHandle(), status[UserWord], status[GroupWord]) != 0)
        {
            throw new IOException(
                $"Cannot keep the owner of '{path}': {Marshal.GetLastPInvokeErrorMessage()}. Run this as its owner or as root.");
        }

        File.SetUnixFileMode(target, File.GetUnixFileMode(path));
    }

    [DllImport("libc", EntryPoint = "statx", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int ReadStatus(int folder, byte[] path, int flags, uint fields, [Out] uint[] status);

    [DllImport("libc", EntryPoint = "fchown", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int ChangeOwner(int descriptor, uint user, uint group);
}
