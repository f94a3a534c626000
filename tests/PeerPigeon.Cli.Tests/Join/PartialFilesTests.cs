using PeerPigeon.Cli.Join;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Tests.Join;

public sealed class PartialFilesTests : IDisposable
{
    private static readonly PeerId Sender = PeerId.Parse(new string('b', 40)), Other = PeerId.Parse(new string('c', 40));
    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon-parts-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void Partial_file_path_depends_on_sender_and_size_and_is_stable_across_restarts()
    {
        string part = Start().PathOf(Sender, "a.iso", 100);

        Assert.Equal(part, Start().PathOf(Sender, "a.iso", 100));
        Assert.NotEqual(part, Start().PathOf(Other, "a.iso", 100));
        Assert.NotEqual(part, Start().PathOf(Sender, "a.iso", 101));
    }

    [Fact]
    public void Sweep_removes_only_old_partial_files()
    {
        PartialFiles parts = Start();
        string old = parts.PathOf(Sender, "old.iso", 100), recent = parts.NewPath("recent.iso"), foreign = Path.Combine(_directory, ".notes.part");
        foreach (string path in new[] { old, recent, foreign })
        {
            File.WriteAllText(path, "abc");
            File.SetLastWriteTimeUtc(path, DateTime.UtcNow - (PartialFiles.Lifetime * (path == recent ? 0.5 : 2)));
        }

        Assert.Equal([("old.iso", 3, true), ("recent.iso", 3, false)], parts.Sweep().OrderBy(part => part.Name, StringComparer.Ordinal));
        Assert.Equal((false, true, true), (File.Exists(old), File.Exists(recent), File.Exists(foreign)));
    }

    private PartialFiles Start() => new(_directory, TimeProvider.System);
}
