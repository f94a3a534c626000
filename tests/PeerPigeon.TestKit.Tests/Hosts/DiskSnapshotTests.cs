namespace PeerPigeon.TestKit.Tests;

public sealed class DiskSnapshotTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("pigeon-snapshot-").FullName;

    private string Disk => Directory.CreateDirectory(Path.Combine(_root, "disk")).FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void Restore_undoes_changes_additions_and_deletions()
    {
        Write("changed", "old");
        Write("folder/deleted", "kept");
        DiskSnapshot snapshot = DiskSnapshot.Take(Disk, Path.Combine(_root, "copies"));
        Write("changed", "new");
        Write("added/below/file", "new");
        Directory.Delete(Path.Combine(Disk, "folder"), recursive: true);

        snapshot.Restore();

        Assert.Equal(["changed", "folder"], Directory.GetFileSystemEntries(Disk).Select(Path.GetFileName).Order(StringComparer.Ordinal));
        Assert.Equal(("old", "kept"), (Read("changed"), Read("folder/deleted")));
    }

    [Fact]
    public void Locked_file_stays_as_it_is()
    {
        Write("lock", "held");
        DiskSnapshot snapshot;
        using (File.Open(Path.Combine(Disk, "lock"), FileMode.Open, FileAccess.ReadWrite, FileShare.None))
            snapshot = DiskSnapshot.Take(Disk, Path.Combine(_root, "copies"));

        snapshot.Restore();

        Assert.Equal("held", Read("lock"));
    }

    private string Read(string name) => File.ReadAllText(Path.Combine(Disk, name));

    private void Write(string name, string text)
    {
        string path = Path.Combine(Disk, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }
}
