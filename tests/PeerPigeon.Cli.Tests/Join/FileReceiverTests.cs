using System.CommandLine;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Join;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Cli.Terminal;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Tests.Join;

public sealed class FileReceiverTests : IDisposable
{
    private const int Chunk = 10_000;       // more than the write buffer of a file holds
    private static readonly PeerId Sender = PeerId.Parse(new string('b', 40));
    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon-files-").FullName;
    private readonly List<string> _shown = [];
    private long _disk = long.MaxValue;      // bytes that are free while the directory is empty

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Repeated_files_are_refused_when_the_quota_is_used_up()
    {
        using FileReceiver files = Receiver(quota: 10 * Chunk);
        for (var i = 0; i < 5; i++)
            await TakeAsync(files, "a.txt", chunks: 3);

        Assert.Equal(["a (2).txt", "a (3).txt", "a.txt"], Kept());
        Assert.Equal(2, _shown.Count(line => line == $"! a.txt from bbbbbbbb was not saved: received files use 100.0 kB of the 100.0 kB quota in {_directory}; move files elsewhere, or raise --save-quota"));

        // Deleting a file frees its quota.
        File.Delete(Path.Combine(_directory, "a.txt"));
        await TakeAsync(files, "b.txt", chunks: 4);
        Assert.Contains("b.txt", Kept());
    }

    [Fact]
    public async Task File_is_refused_when_it_would_use_the_minimum_free_space()
    {
        using FileReceiver files = Receiver(quota: long.MaxValue);
        _disk = DiskQuota.MinFreeBytes + (2 * Chunk);

        await TakeAsync(files, "a.txt", chunks: 5);
        await TakeAsync(files, "b.txt", chunks: 2);

        Assert.Equal(["b.txt"], Kept());
        Assert.Contains("are free in", _shown[0], StringComparison.Ordinal);
        Assert.Contains("free space there, or choose another directory with --save", _shown[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Partial_file_survives_a_short_disk_and_resumes()
    {
        using FileReceiver files = Receiver(quota: 5 * Chunk);
        string part = PartOf("a.txt");
        _disk = DiskQuota.MinFreeBytes + (2 * Chunk);

        Assert.False(await files.TakeAsync(new(Sender, "a.txt", Size: null, Chunks(5)), part));
        Assert.False(await files.TakeAsync(Rest("a.txt", size: 5, chunks: 3), part));
        Assert.Equal(2 * Chunk, new FileInfo(part).Length);
        Assert.All(_shown, line => Assert.EndsWith("resumes if it is sent again within a day", line, StringComparison.Ordinal));

        _disk = long.MaxValue;
        Assert.True(await files.TakeAsync(Rest("a.txt", size: 5, chunks: 3), part));
        Assert.Equal(5 * Chunk, new FileInfo(Path.Combine(_directory, Assert.Single(Kept()))).Length);
    }

    [Fact]
    public async Task Partial_file_stays_in_the_quota_after_refused_and_failed_retries()
    {
        using FileReceiver files = Receiver(quota: 3 * Chunk);
        string part = PartOf("a.txt");

        Assert.False(await files.TakeAsync(new(Sender, "a.txt", Size: null, Chunks(5)), part));
        Assert.False(await files.TakeAsync(Rest("a.txt", size: 5, chunks: 2), part));
        Assert.False(await files.TakeAsync(
            Rest("a.txt", size: 3, chunks: 0) with { ResumeAsync = _ => throw new UnauthorizedAccessException() }, part));

        Assert.False(await TakeAsync(files, "b.txt", chunks: 1));
        Assert.Equal(3 * Chunk, new FileInfo(part).Length);
    }

    [Fact]
    public async Task Partial_file_is_deleted_when_the_file_can_never_fit()
    {
        using FileReceiver files = Receiver(quota: long.MaxValue);
        await File.WriteAllTextAsync(PartOf("a.txt"), "begun");

        Assert.False(await files.TakeAsync(new(Sender, "a.txt", FileReceiver.MaxFileBytes + 1, Chunks(1)), PartOf("a.txt")));

        Assert.Empty(Kept());
    }

    [Theory]
    [InlineData(11 * Chunk, "quota in")]
    [InlineData(FileReceiver.MaxFileBytes + 1, "the limit for one file")]
    public async Task File_announced_as_too_large_is_refused_before_reading(long size, string expected)
    {
        using FileReceiver files = Receiver(quota: 10 * Chunk);
        var read = false;
        async IAsyncEnumerable<ReadOnlyMemory<byte>> Chunks()
        {
            read = true;
            await Task.Yield();
            yield return new byte[Chunk];
        }

        await files.TakeAsync(new(Sender, "a.txt", size, Chunks()));

        Assert.False(read);
        Assert.Contains(expected, Assert.Single(_shown), StringComparison.Ordinal);
        Assert.Empty(Kept());
    }

    [Fact]
    public void Empty_files_count_towards_the_file_limit()
    {
        DiskQuota share = new(_directory, long.MaxValue, () => long.MaxValue);
        string there = Path.Combine(_directory, "there");
        File.WriteAllText(there, "");
        for (var i = 0; i < DiskQuota.MaxFiles - 1; i++)
            Keep(share, Path.Combine(_directory, $"gone-{i}"));
        Keep(share, there);

        // All but one were moved away since.
        for (var i = 0; i < DiskQuota.MaxFiles - 1; i++)
            _ = share.Begin(announced: null);
        Assert.Contains("received files", Assert.Throws<IOException>(() => share.Begin(announced: null)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--save d --save-quota 0", "--save-quota '0' must be a whole number of GiB from 1 to 1000000")]
    [InlineData("--save-quota 3", "--save-quota requires --save DIR")]
    public void Invalid_quota_option_is_refused(string options, string expected)
    {
        CliEnvironment env = new() { In = Stream.Null, Out = TextWriter.Null, Error = TextWriter.Null };
        ParseResult parsed = PigeonProgram.Create(env).Parse($"join ws://hub --network a {options}");

        string error = parsed.Errors.Count > 0 ? parsed.Errors[0].Message : Assert.Throws<CliException>(() => JoinCommand.Read(parsed)).Message;

        Assert.Contains(expected, error, StringComparison.Ordinal);
    }

    private static void Keep(DiskQuota share, string path)
    {
        using DiskQuota.Reservation part = share.Begin(announced: null);
        part.KeptAs = path;
    }

    private FileReceiver Receiver(long quota) =>
        new(
            new FakeMesh(), _directory, quota, new Transfers(TimeProvider.System), _shown.Add, AnsiColors.None,
            () => _disk - new DirectoryInfo(_directory).EnumerateFiles().Sum(file => file.Length));

    private static IncomingFile Rest(string name, int size, int chunks) =>
        new(Sender, name, size * Chunk, Chunks(chunks)) { ResumeAsync = part => Task.FromResult(part.Seek(0, SeekOrigin.End)) };

    private string PartOf(string name) => new PartialFiles(_directory, TimeProvider.System).PathOf(Sender, name, 5 * Chunk);

    private string[] Kept() => [.. Directory.EnumerateFiles(_directory).Select(file => Path.GetFileName(file)!).Order(StringComparer.Ordinal)];

    private static Task<bool> TakeAsync(FileReceiver files, string name, int chunks) =>
        files.TakeAsync(new(Sender, name, Size: null, Chunks(chunks)));

    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> Chunks(int count)
    {
        for (var i = 0; i < count; i++)
        {
            await Task.Yield();
            yield return new byte[Chunk];
        }
    }
}
