using System.Globalization;
using System.Runtime.Versioning;
using System.Text;
using Microsoft.Win32.SafeHandles;
using static PeerPigeon.Storage.Tests.StorageDirectory;

namespace PeerPigeon.Storage.Tests;

/// <summary>Failures of the machine, which must not be taken for damage to a file.</summary>
[Trait("Tier", "Commit")]
public sealed class SystemFailureTests : IDisposable
{
    private readonly StorageDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Records_open_once_another_connection_has_closed()
    {
        await WriteRecordAsync();
        await AssertOpensAfterAsync(await _directory.OpenAsync());
    }

    [WindowsFact("sharing modes")]
    public async Task Records_open_once_a_backup_has_read_them()
    {
        await WriteRecordAsync();
        await AssertOpensAfterAsync(File.OpenRead(_directory.File));
    }

    [WindowsFact("mandatory locks")]
    [SupportedOSPlatform("windows")]
    public async Task Locked_page_does_not_cause_a_salvage()
    {
        await WriteRecordAsync();
        await using (FileStream other = new(_directory.File, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete))
        {
            other.Lock(SqliteFileOpener.PageBytes, SqliteFileOpener.PageBytes);
            Assert.True(await Xunit.Record.ExceptionAsync(_directory.ReopenAsync) is null or RecordStorageException);
        }

        Assert.Empty(Directory.GetFiles(_directory.Path, "*.damaged-*"));
        Assert.Equal(["a=\"v\""], (await _directory.ReopenAsync()).Records);
    }

    [UnixFact("a handle of a directory, whose reads fail")]
    public async Task Salvage_does_not_skip_a_page_unless_its_block_is_bad()
    {
        await WriteRecordAsync();
        using SafeFileHandle failing = PrivateFiles.OpenUnlocked(_directory.Path);
        DatabasePages pages = new(failing, LogFile.None);

        Assert.Throws<IOException>(() => pages.ReadOrZeros(1));
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(int.MaxValue, false)]
    public void Block_is_bad_only_if_its_read_keeps_failing(int failures, bool isRead)
    {
        const int InputOutputError = 5;
        byte[] block = [0];

        Exception? error = Xunit.Record.Exception(() => DiskReads.ReadWithRetries(
            into => into[0] = failures-- > 0 ? throw new IOException("I/O error", InputOutputError) : (byte)1, block));

        Assert.Equal((isRead, isRead), (error is null, block[0] == 1));
        if (error is not null)
            Assert.Contains("the disk is failing", SqliteFaults.Unusable(_directory.File, error).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Probe_leaves_no_file_behind()
    {
        SqliteNative.Probe(_directory.File);

        Assert.Empty(Directory.GetFiles(_directory.Path));
    }

    [LinuxFact("the libraries for Linux")]
    public void Bundled_library_loads_with_the_glibc_of_RHEL_8()
    {
        foreach (string runtime in (string[])["linux-x64", "linux-arm64"])
        {
            string library = File.ReadAllText($"{AppContext.BaseDirectory}runtimes/{runtime}/native/libe_sqlite3.so", Encoding.Latin1);
            int newest = library.Split("GLIBC_2.").Skip(1)
                .Max(rest => int.Parse(string.Concat(rest.TakeWhile(char.IsAsciiDigit)), CultureInfo.InvariantCulture));
            Assert.InRange(newest, 0, 28);
        }
    }

    private async Task WriteRecordAsync()
    {
        await using SqliteRecordStorage storage = await _directory.OpenAsync();
        await KeepAsync(await StoreAsync(storage), Record("a"));
    }

    private async Task AssertOpensAfterAsync(IAsyncDisposable other)
    {
        await using SqliteRecordStorage storage = await _directory.OpenAsync(new() { MayOpenLater = true });
        Assert.Contains("such as a backup", storage.Fault?.ToString(), StringComparison.Ordinal);
        await Assert.ThrowsAsync<RecordStorageException>(storage.TakeSnapshotAsync);

        await other.DisposeAsync();

        Assert.Equal(["a=\"v\""], Show(await StoreAsync(storage)));
        Assert.Null(storage.Fault);
        Assert.Empty(storage.Losses.Losses);
    }
}
