using System.Runtime.InteropServices;
using System.Security.AccessControl;
using Microsoft.Win32.SafeHandles;

namespace PeerPigeon.Storage;

/// <summary>Creates files and directories that other users cannot read, and renames, flushes and reads such files.</summary>
/// <remarks>
/// Unix: modes 0600 and 0700. Windows: a state directory admits the current user, SYSTEM and Administrators, and its files inherit that, so one
/// grant on the directory admits a service or a backup account. The rights are set at creation, so no other user can open a file in between.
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
    /// <param name="mode"><see cref="FileMode.Create"/> or <see cref="FileMode.CreateNew"/>.</param>
    /// <param name="preallocatedBytes">Disk space to allocate on Unix. Windows allocates it when the length is set.</param>
    /// <param name="inherits">False for a file that can be outside a state directory, and so takes no access list or owner from there.</param>
    public static FileStream Create(string path, FileMode mode, long preallocatedBytes = 0, bool inherits = true)
    {
        if (!OperatingSystem.IsWindows())
        {
            FileStream created = new(path, new FileStreamOptions
            {
                Mode = mode, Access = FileAccess.Write, UnixCreateMode = OwnerReadWrite, PreallocationSize = preallocatedBytes,
            });
            if (inherits)
                DirectoryOwner.HandOver(created.SafeFileHandle, path);
            return created;
        }

        FileInfo file = new(path);
        if (inherits && !WindowsAccessLists.IsExposed(file.Directory!))
            return new(path, mode, FileAccess.Write);
        const FileSystemRights Rights = FileSystemRights.Write | FileSystemRights.ReadAttributes | FileSystemRights.Synchronize;
        return file.Create(mode, Rights, FileShare.Read, BufferBytes, FileOptions.None, WindowsAccessLists.Restricted<FileSecurity>());
    }

    /// <summary>Creates a state directory. Missing parents get the default rights.</summary>
    public static void CreateDirectory(string path)
    {
        if (!OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path, OwnerReadWrite | UnixFileMode.UserExecute);
            return;
        }

        DirectoryInfo directory = new(path);
        if (!directory.Exists)
        {
            directory.Parent?.Create();
            directory.Create(WindowsAccessLists.Restricted<DirectorySecurity>());
        }
        else if (WindowsAccessLists.IsExposed(directory) && !directory.EnumerateFileSystemInfos().Any())
        {
            // An installer has prepared it. A directory with content may be shared with other programs.
            WindowsAccessLists.TryProtect(directory);
        }
    }

    /// <summary>Creates a directory inside a state directory, for the same accounts.</summary>
    public static void CreateSubdirectory(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path);
        }
        else if (!Directory.Exists(path))
        {
            CreateDirectory(path);
            using SafeFileHandle created = OpenOnUnix(path);
            DirectoryOwner.HandOver(created, path);
        }
    }

    /// <summary>Whether ordinary users can read the logs that SQLite creates in a directory. On Unix, they get the mode of the database.</summary>
    public static bool IsExposed(string directory) => OperatingSystem.IsWindows() && WindowsAccessLists.IsExposed(new(directory));

    /// <summary>Renames a file. Windows refuses while a virus scanner or an indexer has either file open, so it is retried there.</summary>
    public static void Move(string from, string to, bool overwrite = false) => RetryOnWindows(() => File.Move(from, to, overwrite));

    /// <inheritdoc cref="Move" />
    public static void MoveDirectory(string from, string to) => RetryOnWindows(() => Directory.Move(from, to));

    /// <summary>Runs an action that Windows refuses while another program has the file open.</summary>
    public static void RetryOnWindows(Action action)
    {
        if (OperatingSystem.IsWindows())
            RetryWhileInUse(action, Thread.Sleep);
        else
            action();
    }

    /// <summary>Writes and flushes a temporary file, then renames it, so that readers see either the old or the new content.</summary>
    /// <param name="content">The complete new content.</param>
    /// <param name="replace">Whether to overwrite an existing file.</param>
    /// <param name="inherits">See <see cref="Create"/>.</param>
    public static void WriteAtomically(string file, ReadOnlySpan<byte> content, bool replace, bool inherits = true)
    {
        string tempFile = file + ".new";
        // A temporary file left by a crash may have another owner or other permissions.
        File.Delete(tempFile);
        using (FileStream stream = Create(tempFile, FileMode.CreateNew, inherits: inherits))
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

    internal static SafeFileHandle OpenOnUnix(string path)
    {
        int closeOnExec = OperatingSystem.IsLinux() ? 0x8_0000 : OperatingSystem.IsMacOS() ? 0x100_0000 : 0;
        return new(OpenReadOnly(path, closeOnExec), ownsHandle: true);
    }

    [DllImport("libc", EntryPoint = "open", SetLastError = true, BestFitMapping = false, ThrowOnUnmappableChar = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int OpenReadOnly([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags);

    // An open source file causes a sharing violation, an open target "access denied".
    private static bool IsInUse(Exception error) => error is UnauthorizedAccessException or IOException { HResult: SharingViolation };
}
