using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;
using Microsoft.Win32.SafeHandles;

namespace PeerPigeon.Storage;

/// <summary>Creates files and directories that other users cannot read, and renames, flushes and reads such files.</summary>
/// <remarks>
/// Unix: modes 0600 and 0700. Windows: an access list with the current user, SYSTEM and Administrators that inherits nothing. The rights are
/// set at creation, so no other user can open the file in between. A file or directory that already exists keeps its rights.
/// </remarks>
internal static class PrivateFiles
{
    /// <summary>How often a rename is tried on Windows. The pauses add up to 0.9 s.</summary>
    internal const int MoveAttempts = 10;

    private const UnixFileMode OwnerReadWrite = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const int BufferBytes = 4096;
    private const int SharingViolation = unchecked((int)0x8007_0020);

    private static readonly TimeSpan MovePause = TimeSpan.FromMilliseconds(20);

    /// <summary>Opens a file for writing.</summary>
    /// <param name="path">The file.</param>
    /// <param name="mode"><see cref="FileMode.Create"/> or <see cref="FileMode.CreateNew"/>.</param>
    /// <param name="preallocatedBytes">Disk space to allocate on Unix. Windows allocates it when the length is set.</param>
    public static FileStream Create(string path, FileMode mode, long preallocatedBytes = 0)
    {
        if (!OperatingSystem.IsWindows())
        {
            return new(path, new FileStreamOptions
            {
                Mode = mode, Access = FileAccess.Write, UnixCreateMode = OwnerReadWrite, PreallocationSize = preallocatedBytes,
            });
        }

        FileSecurity security = new();
        Restrict(security, InheritanceFlags.None);
        const FileSystemRights Rights = FileSystemRights.Write | FileSystemRights.ReadAttributes | FileSystemRights.Synchronize;
        return new FileInfo(path).Create(mode, Rights, FileShare.Read, BufferBytes, FileOptions.None, security);
    }

    /// <summary>Creates a directory. Missing parents get the default rights.</summary>
    public static void CreateDirectory(string path)
    {
        if (!OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path, OwnerReadWrite | UnixFileMode.UserExecute);
            return;
        }

        DirectoryInfo directory = new(path);
        if (directory.Exists)
            return;
        directory.Parent?.Create();

        // Inheritable, because SQLite creates its write-ahead log with the rights of the directory.
        DirectorySecurity security = new();
        Restrict(security, InheritanceFlags.ContainerInherit | InheritanceFlags.ObjectInherit);
        directory.Create(security);
    }

    /// <summary>Renames a file. Windows refuses while a virus scanner or an indexer has either file open, so it is retried there.</summary>
    public static void Move(string from, string to, bool overwrite = false) => Rename(() => File.Move(from, to, overwrite));

    /// <inheritdoc cref="Move" />
    public static void MoveDirectory(string from, string to) => Rename(() => Directory.Move(from, to));

    /// <summary>Writes and flushes a temporary file, then renames it, so that readers see either the old or the new content.</summary>
    /// <param name="file">The file.</param>
    /// <param name="content">The complete new content.</param>
    /// <param name="replace">Whether to overwrite an existing file.</param>
    public static void WriteAtomically(string file, ReadOnlySpan<byte> content, bool replace)
    {
        string tempFile = file + ".new";
        // A temporary file left by a crash may have another owner or other permissions.
        File.Delete(tempFile);
        using (FileStream stream = Create(tempFile, FileMode.CreateNew))
        {
            stream.Write(content);
            stream.Flush(flushToDisk: true);
        }

        Move(tempFile, file, replace);
        FlushDirectoryOf(file);
    }

    /// <summary>Makes the renaming of a file or directory durable. Windows has no such call.</summary>
    public static void FlushDirectoryOf(string path)
    {
        if (OperatingSystem.IsWindows())
            return;
        using SafeFileHandle handle = OpenOnUnix(Path.GetDirectoryName(path)!);      // .NET cannot open directories
        if (!handle.IsInvalid)
            RandomAccess.FlushToDisk(handle);
    }

    /// <summary>Opens a file for reading while others write, rename or lock it.</summary>
    /// <remarks>On Unix, .NET would call <c>flock</c>, which conflicts with SQLite's locks on macOS and on network file systems.</remarks>
    public static SafeFileHandle OpenUnlocked(string path)
    {
        if (OperatingSystem.IsWindows())
            return File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        SafeFileHandle handle = OpenOnUnix(path);
        return handle.IsInvalid ? throw new IOException($"'{path}' cannot be read: {Marshal.GetLastPInvokeErrorMessage()}") : handle;
    }

    /// <summary>Fills a buffer from a file, with zeros beyond its end.</summary>
    public static void ReadPadded(this SafeFileHandle file, Span<byte> buffer, long offset)
    {
        while (!buffer.IsEmpty && RandomAccess.Read(file, buffer, offset) is > 0 and var count)
        {
            buffer = buffer[count..];
            offset += count;
        }

        buffer.Clear();
    }

    internal static void RetryWhileInUse(Action move, Action<TimeSpan> pause)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                move();
                return;
            }
            catch (Exception error) when (attempt < MoveAttempts && IsInUse(error))
            {
                pause(MovePause * attempt);
            }
        }
    }

    private static void Rename(Action move)
    {
        if (OperatingSystem.IsWindows())
            RetryWhileInUse(move, Thread.Sleep);
        else
            move();
    }

    private static SafeFileHandle OpenOnUnix(string path)
    {
        int closeOnExec = OperatingSystem.IsLinux() ? 0x8_0000 : OperatingSystem.IsMacOS() ? 0x100_0000 : 0;
        return new(OpenReadOnly(path, closeOnExec), ownsHandle: true);
    }

    [DllImport("libc", EntryPoint = "open", SetLastError = true, BestFitMapping = false, ThrowOnUnmappableChar = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int OpenReadOnly([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags);

    // An open source file causes a sharing violation, an open target "access denied".
    private static bool IsInUse(Exception error) => error is UnauthorizedAccessException or IOException { HResult: SharingViolation };

    [SupportedOSPlatform("windows")]
    private static void Restrict(FileSystemSecurity security, InheritanceFlags inheritance)
    {
        using var current = WindowsIdentity.GetCurrent();
        SecurityIdentifier[] allowed =
            [current.User!, new(WellKnownSidType.LocalSystemSid, null), new(WellKnownSidType.BuiltinAdministratorsSid, null)];
        security.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
        foreach (SecurityIdentifier account in allowed)
            security.AddAccessRule(new(account, FileSystemRights.FullControl, inheritance, PropagationFlags.None, AccessControlType.Allow));
    }
}
