using System.Diagnostics;
using PeerPigeon.Core;
using static PeerPigeon.Storage.Tests.DocumentFiles;
using static PeerPigeon.Storage.Tests.StorageDirectory;

namespace PeerPigeon.Storage.Tests;

/// <summary>Deleting documents frees disk space, in the files of every released version, on a full volume, and in a process that is killed.</summary>
public sealed class ShrinkTests : IDisposable
{
    private const int RowBytes = 40_000, Megabyte = 1 << 20;

    private static readonly string Deleter = Path.Combine(AppContext.BaseDirectory, "PeerPigeon.Storage.Writer.dll");
    private static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(4);

    private readonly StorageDirectory _directory = new();

    public static TheoryData<string> Versions => ["0.2.0", "0.3.0", "current"];

    private string File => Path.Combine(_directory.Path, SqliteDocumentStorage.FileName);

    public void Dispose() => _directory.Dispose();

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task The_file_shrinks_while_it_is_open(string version)
    {
        (StoredEntry[] kept, StoredEntry[] old) = await FillAsync(version, kept: 10, old: 100);

        await using SqliteDocumentStorage storage = SqliteDocumentStorage.Of(File, new() { Sync = DiskSync.Normal }, Assert.Fail);
        Assert.Null(await storage.WriteAsync(Work, [.. old.Select(row => row with { Entry = null })]));

        Assert.InRange(new FileInfo(File).Length, 1, (kept.Length + 3) * RowBytes);
        Assert.Equal(kept.Select(Show).Order(), (await storage.LoadAsync(Work)).Select(Show).Order());
    }

    // Each process gets more time than the one before, until one finishes, so the kills cover every phase on a machine of any speed.
    [Theory]
    [Trait("Category", "Long")]
    [MemberData(nameof(Versions))]
    public async Task A_process_that_is_killed_while_it_migrates_or_shrinks_the_file_loses_nothing(string version)
    {
        (StoredEntry[] kept, _) = await FillAsync(version, kept: 100, old: 200);

        for (var delay = TimeSpan.FromMilliseconds(20); !await FinishesAsync(delay); delay *= 1.25)
        {
            // A copy is checked, so that the next process finds the file as the kill has left it.
            using StorageDirectory copy = new();
            foreach (string file in Directory.GetFiles(_directory.Path).Where(file => !file.Contains(".reserve", StringComparison.Ordinal)))
                System.IO.File.Copy(file, Path.Combine(copy.Path, Path.GetFileName(file)));
            Assert.Superset(kept.Select(Show).ToHashSet(), await ReadAsync(Path.Combine(copy.Path, SqliteDocumentStorage.FileName)));
        }

        await AssertOnlyKeptAsync(kept, maxBytes: (kept.Length * RowBytes) + (2 * Megabyte));
    }

    // With 400 documents kept, the volume never has room for a copy of them. Then an old file cannot shrink, but it must take writes.
    [VolumeTheory]
    [Trait("Category", "Long")]
    [InlineData("0.2.0", 20, true)]
    [InlineData("0.3.0", 20, true)]
    [InlineData("0.3.0", 400, false)]
    [InlineData("current", 400, true)]
    public async Task Deleting_makes_room_on_a_full_volume(string version, int keptCount, bool shrinks)
    {
        (StoredEntry[] kept, _) = await FillAsync(version, keptCount, old: 300);
        long before = new FileInfo(File).Length, size = Directory.GetFiles(_directory.Path).Sum(file => new FileInfo(file).Length) + (3 * Megabyte);
        const string Script =
            "mkdir $1/volume && mount -t tmpfs -o size=$2 tmpfs $1/volume && mv $1/documents.db* $1/volume "
            + "&& dotnet $3 documents $1/volume/documents.db && mv $1/volume/* $1";

        using var stop = new CancellationTokenSource(HangGuard);
        using Process process = Start("unshare", "-rm", "sh", "-c", Script, "sh", _directory.Path, $"{size}", Deleter);
        Assert.Equal("", await process.StandardError.ReadToEndAsync(stop.Token));

        await AssertOnlyKeptAsync(kept, maxBytes: shrinks ? (kept.Length * RowBytes) + (2 * Megabyte) : before);
    }

    private static Process Start(string program, params string[] arguments) => Process.Start(
        new ProcessStartInfo(program, arguments) { UseShellExecute = false, RedirectStandardOutput = true, RedirectStandardError = true })!;

    private static async Task<HashSet<string>> ReadAsync(string file)
    {
        await using SqliteDocumentStorage storage = SqliteDocumentStorage.Of(file, new() { Sync = DiskSync.Normal }, Assert.Fail);
        return [.. (await storage.LoadAsync(Work)).Select(Show)];
    }

    private async Task<(StoredEntry[] Kept, StoredEntry[] Old)> FillAsync(string version, int kept, int old)
    {
        StoredEntry[] rows = [.. Enumerable.Range(0, old + kept).Select(i => Row($"{(i < old ? "old" : "kept")} {i}", new string('x', RowBytes)))];
        await WriteAsync(File, version, rows);
        return (rows[old..], rows[..old]);
    }

    private async Task<bool> FinishesAsync(TimeSpan within)
    {
        using var stop = new CancellationTokenSource(HangGuard);
        using Process process = Start("dotnet", Deleter, "documents", File);
        await process.StandardOutput.ReadLineAsync(stop.Token);
        await Task.WhenAny(process.WaitForExitAsync(stop.Token), Task.Delay(within, stop.Token));
        process.Kill();
        await process.WaitForExitAsync(stop.Token);
        Assert.Equal("", await process.StandardError.ReadToEndAsync(stop.Token));
        return process.ExitCode == 0;
    }

    private async Task AssertOnlyKeptAsync(StoredEntry[] kept, long maxBytes)
    {
        Assert.InRange(new FileInfo(File).Length, 1, maxBytes);
        HashSet<string> rows = await ReadAsync(File);
        Assert.Contains("written", Assert.Single(rows.Except(kept.Select(Show))), StringComparison.Ordinal);
        Assert.Equal(kept.Length + 1, rows.Count);
    }
}
