using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace PeerPigeon.Storage;

/// <summary>Lets root work in the state directory of a service account on Linux. For other users and systems, it does nothing.</summary>
internal static class DirectoryOwner
{
    private static bool IsRoot => OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess;

    /// <summary>Gives a new, empty file or a new directory to the owner of the directory that contains it.</summary>
    /// <remarks>That account can replace any entry with a link at any time, so the checks and the change use handles instead of paths.</remarks>
    public static void HandOver(SafeFileHandle created, string path)
    {
        if (!IsRoot)
            return;
        using SafeFileHandle parent = PrivateFiles.OpenOnUnix(Path.GetDirectoryName(Path.GetFullPath(path))!);
        if (UnixFileStatus.Of(parent) is not { BelongsToRoot: false } owner || UnixFileStatus.Of(created) is not { } status)
            return;
        bool isNew = status is { IsDirectory: true } or { Links: 1, Length: 0 };
        bool isInParent = status.IsSameFile(UnixFileStatus.Of(parent, Path.GetFileName(path)));

        // A container without the capability or a file system without owners refuses this. Root then runs the peer itself, and needs no change.
        if (isNew && isInParent)
            _ = ChangeOwner((int)created.DangerousGetHandle(), owner.User, owner.Group);
    }

    /// <summary>Refuses a directory whose owner could make root read, move or overwrite files elsewhere.</summary>
    /// <param name="directory">A state directory, which need not exist.</param>
    /// <param name="isUsed">Selects the names of the files and subdirectories that root may open.</param>
    /// <exception cref="IOException">One of them is a link that the owner may have made.</exception>
    public static void RefuseLinks(string directory, Func<string, bool> isUsed)
    {
        foreach ((string path, UnixFileStatus status, uint owner) in EntriesOf(directory, isUsed))
        {
            bool isHardLink = status is { IsDirectory: false, Links: > 1 } && status.User != owner;
            if (isHardLink || status is { IsSymbolicLink: true, BelongsToRoot: false })
                throw new IOException($"'{path}' is a link of user {owner}, which root does not follow; remove it, or run as that user");
        }
    }

    /// <summary>The files of root in another account's directory.</summary>
    public static IEnumerable<string> FindFilesOfRoot(string directory, Func<string, bool> isUsed) => EntriesOf(directory, isUsed)
        .Where(entry => entry.Status is { BelongsToRoot: true, IsSymbolicLink: false })
        .Select(entry => entry.Path);

    private static IEnumerable<(string Path, UnixFileStatus Status, uint Owner)> EntriesOf(string directory, Func<string, bool> isUsed)
    {
        if (!IsRoot || UnixFileStatus.Of(directory, followsLink: true) is not { IsDirectory: true, BelongsToRoot: false } owner)
            yield break;
        foreach (string path in Directory.EnumerateFileSystemEntries(directory).Where(path => isUsed(Path.GetFileName(path))))
        {
            if (UnixFileStatus.Of(path, followsLink: false) is not { } status)
                continue;
            yield return (path, status, owner.User);
            if (!status.IsDirectory)
                continue;
            foreach ((string, UnixFileStatus, uint) inner in EntriesOf(path, isUsed))
                yield return inner;
        }
    }

    [DllImport("libc", EntryPoint = "fchown")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int ChangeOwner(int file, uint user, uint group);
}
