namespace PeerPigeon.TestKit;

/// <summary>The content of a directory at one instant, taken while a program still writes to it.</summary>
/// <remarks>
/// Threads cannot be killed, so a crashed host keeps running until it is disposed. Restoring the snapshot afterwards undoes what it wrote
/// meanwhile. The files are copied until a whole pass finds nothing changed, which proves that they all had this content at the same time.
/// </remarks>
internal sealed class DiskSnapshot
{
    private const int BlockBytes = 64 * 1024;
    private static readonly TimeSpan MaxDuration = TimeSpan.FromSeconds(30);

    private readonly string _directory, _copies;

    // By relative path. A directory has no copy, and neither has a file that is locked against readers.
    private readonly SortedDictionary<string, string?> _entries = new(StringComparer.Ordinal);
    private int _copyCount;

    private DiskSnapshot(string directory, string copies)
    {
        _directory = directory;
        _copies = copies;
    }

    /// <param name="directory">The directory to capture.</param>
    /// <param name="copies">A new directory on the same volume, which <see cref="Restore"/> deletes.</param>
    /// <exception cref="IOException">The program never stops writing.</exception>
    public static DiskSnapshot Take(string directory, string copies)
    {
        Directory.CreateDirectory(copies);
        DiskSnapshot snapshot = new(directory, copies);
        long start = TimeProvider.System.GetTimestamp();
        while (snapshot.Update() is { } changed)
        {
            if (TimeProvider.System.GetElapsedTime(start) > MaxDuration)
            {
                throw new IOException($"'{changed}' has changed without a pause for {MaxDuration.TotalSeconds} s, so a crash cannot freeze it; "
                    + "keep that file outside the machine's directory");
            }
        }

        return snapshot;
    }

    /// <summary>Puts the captured content back. Call it when the host has released its files.</summary>
    public void Restore()
    {
        foreach (FileSystemInfo added in List().Where(entry => !_entries.ContainsKey(NameOf(entry))).Reverse())
            added.Delete();
        foreach ((string name, string? copy) in _entries.Where(entry => entry.Value is not null))
        {
            string path = Path.Combine(_directory, name);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.Move(copy!, path, overwrite: true);
        }

        Directory.Delete(_copies, recursive: true);
    }

    // SQLite rebuilds the index of its write-ahead log. Readers change that file too, and Windows locks parts of it.
    private static bool IsDerived(FileSystemInfo entry) => entry.Name.EndsWith("-shm", StringComparison.Ordinal);

    private static bool AreEqual(Stream one, Stream other)
    {
        byte[] first = new byte[BlockBytes], second = new byte[BlockBytes];
        int count;
        do
        {
            count = one.ReadAtLeast(first, BlockBytes, throwOnEndOfStream: false);
            if (!first.AsSpan(0, count).SequenceEqual(second.AsSpan(0, other.ReadAtLeast(second, BlockBytes, throwOnEndOfStream: false))))
                return false;
        }
        while (count > 0);
        return true;
    }

    // Returns a path that has changed since the previous pass, or null.
    private string? Update()
    {
        try
        {
            FileSystemInfo[] present = [.. List().Where(entry => !IsDerived(entry))];
            string? changed = null;
            foreach (string deleted in _entries.Keys.Except(present.Select(NameOf), StringComparer.Ordinal).ToArray())
            {
                _entries.Remove(deleted);
                changed = deleted;
            }

            foreach (FileSystemInfo entry in present)
            {
                bool hasChanged = entry is FileInfo { LinkTarget: null } file ? Update(file) : _entries.TryAdd(NameOf(entry), null);
                if (hasChanged)
                    changed = NameOf(entry);
            }

            return changed;
        }
        catch (IOException gone) when (gone is FileNotFoundException or DirectoryNotFoundException)
        {
            return _directory;
        }
    }

    private bool Update(FileInfo file)
    {
        FileStream source;
        try
        {
            source = file.Open(FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        }
        catch (IOException locked) when (locked is not (FileNotFoundException or DirectoryNotFoundException))
        {
            return _entries.TryAdd(NameOf(file), null);
        }

        using (source)
        {
            if (_entries.GetValueOrDefault(NameOf(file)) is { } known)
            {
                using (FileStream previous = File.OpenRead(known))
                {
                    if (AreEqual(source, previous))
                        return false;
                }

                File.Delete(known);
            }

            using FileStream copy = File.Create(_entries[NameOf(file)] = Path.Combine(_copies, $"{++_copyCount}"));
            if (!OperatingSystem.IsWindows())
                File.SetUnixFileMode(copy.SafeFileHandle, File.GetUnixFileMode(source.SafeFileHandle));
            source.Position = 0;
            source.CopyTo(copy);
            return true;
        }
    }

    // Parents come before their children. A symbolic link is not followed, because its target is not on this disk.
    private IEnumerable<FileSystemInfo> List() => List(new DirectoryInfo(_directory));

    private static IEnumerable<FileSystemInfo> List(DirectoryInfo directory) => directory.GetFileSystemInfos()
        .SelectMany(entry => entry is DirectoryInfo { LinkTarget: null } child ? List(child).Prepend(entry) : [entry]);

    private string NameOf(FileSystemInfo entry) => Path.GetRelativePath(_directory, entry.FullName);
}
