using PeerPigeon.Storage;

namespace PeerPigeon.Actors.Common;

/// <summary>Deletes what a peer has stored in its state directory, and leaves any file of the application.</summary>
internal static class StateDeletion
{
    /// <returns>False if the directory does not exist.</returns>
    /// <exception cref="IOException">A peer is using it.</exception>
    public static bool Delete(string path)
    {
        DirectoryInfo directory = new(path);
        if (!directory.Exists)
            return false;

        using (PeerState.Lock(directory.FullName))
        {
            // The data goes first, so that a directory which has lost its key never has a predecessor's documents.
            foreach (FileSystemInfo entry in directory.GetFileSystemInfos().Where(IsState).OrderBy(IsIdentity))
                Delete(entry);
            PrivateFiles.FlushDirectoryOf(Path.Combine(directory.FullName, PeerState.LockFileName));
        }

        bool hasOtherFiles = !directory.GetFileSystemInfos().All(IsHousekeeping);
        if (!hasOtherFiles)
            directory.Delete(recursive: true);
        return true;
    }

    private static bool IsState(FileSystemInfo entry) => StateExclusion.IsStateEntry(entry.Name) && !IsHousekeeping(entry);

    private static bool IsHousekeeping(FileSystemInfo entry) => entry.Name is PeerState.LockFileName or StateExclusion.GitIgnoreName;

    private static bool IsIdentity(FileSystemInfo entry) => entry.Name is PeerState.KeyFileName or PeerState.PreferencesFileName;

    private static void Delete(FileSystemInfo entry)
    {
        if (entry is DirectoryInfo folder)
            folder.Delete(recursive: true);
        else
            entry.Delete();
    }
}
