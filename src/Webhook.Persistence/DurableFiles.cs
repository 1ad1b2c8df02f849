using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Webhook.Persistence;

/// <summary>Creates files and folders that survive a power failure as soon as the call returns.</summary>
public static class DurableFiles
{
    private const UnixFileMode OwnerReadWrite = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Creates a folder and any missing parents, unless it exists.</summary>
    /// <param name="path">The folder.</param>
    /// <param name="ownerOnly">Whether to deny other users access to a new folder. Does not apply to its parents.</param>
    /// <exception cref="IOException">The folder cannot be created.</exception>
    public static DirectoryInfo CreateFolder(string path, bool ownerOnly = false)
    {
        var folder = new DirectoryInfo(path);
        if (folder is { Exists: false, Parent: { } parent })
        {
            CreateFolder(parent.FullName);
            folder = ownerOnly && !OperatingSystem.IsWindows()
                ? Directory.CreateDirectory(path, OwnerReadWrite | UnixFileMode.UserExecute)
                : Directory.CreateDirectory(path);
            SyncFolder(parent.FullName);
        }

        return folder;
    }

    /// <summary>Creates or replaces a file atomically, so that neither a crash nor a reader finds it partly written.</summary>
    /// <param name="path">The file, in an existing folder.</param>
    /// <param name="content">The whole content.</param>
    /// <param name="ownerOnly">Whether to deny other users access.</param>
    /// <exception cref="IOException">The file cannot be written.</exception>
    public static void Write(string path, ReadOnlySpan<byte> content, bool ownerOnly = false) =>
        Write(path, content, ownerOnly, keepsOwner: false);

    /// <summary>Replaces a private file atomically. On Linux, it keeps its owner and mode, even if root does this.</summary>
    /// <exception cref="IOException">The file cannot be written.</exception>
    public static void Replace(string path, ReadOnlySpan<byte> content) =>
        Write(path, content, ownerOnly: true, keepsOwner: true);

    private static void Write(string path, ReadOnlySpan<byte> content, bool ownerOnly, bool keepsOwner)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (ownerOnly && !OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = OwnerReadWrite;
        }

        var temporary = $"{path}.{Guid.NewGuid():N}.tmp";
        try
        {
            using (var file = new FileStream(temporary, options))
            {
                if (keepsOwner && OperatingSystem.IsLinux())
                {
                    FileOwner.Copy(path, file.SafeFileHandle);
                }

                file.Write(content);
                file.Flush(flushToDisk: true);
            }

            File.Move(temporary, path, overwrite: true);
        }
        catch when (File.Exists(temporary))
        {
            File.Delete(temporary);
            throw;
        }

        SyncFolder(Path.GetDirectoryName(Path.GetFullPath(path))!);
    }

    /// <summary>A name is durable only once its folder is synced. .NET cannot open a folder, and Windows has no need.</summary>
    private static void SyncFolder(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        // O_RDONLY | O_CLOEXEC. A process that starts meanwhile must not inherit the folder, which would keep its disk busy.
        var flags = OperatingSystem.IsLinux() ? 0x80000 : 0x1000000;
        var descriptor = Open(Encoding.UTF8.GetBytes($"{path}\0"), flags);
        if (descriptor < 0)
        {
            throw new IOException($"Cannot sync the folder '{path}': {Marshal.GetLastPInvokeErrorMessage()}.");
        }

        using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        RandomAccess.FlushToDisk(handle);
    }

    [DllImport("libc", EntryPoint = "open", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Open(byte[] path, int flags);
}
