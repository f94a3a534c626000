using System.Security.Cryptography;
using static PeerPigeon.Storage.Tests.DocumentFiles;
using static PeerPigeon.Storage.Tests.StorageDirectory;

namespace PeerPigeon.Storage.Tests;

/// <summary>The check that <c>pigeon doctor</c> makes of a database.</summary>
[Trait("Tier", "Commit")]
public sealed class DamageCheckTests : IDisposable
{
    private readonly StorageDirectory _directory = new();

    private string Database => Path.Combine(_directory.Path, SqliteDocumentStorage.FileName);

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("none", null)]
    [InlineData("value", "the checksum is wrong in 1 of its rows")]
    [InlineData("header", "not a database")]
    [InlineData("cut", "malformed")]
    [InlineData("empty", "missing or empty")]
    public async Task Damage_is_found_and_nothing_is_changed(string damage, string? expected)
    {
        await (await WriteRowAsync(Database)).DisposeAsync();
        byte[] content = await File.ReadAllBytesAsync(Database);
        if (damage is "value" or "header")
            content[damage == "value" ? content.AsSpan().IndexOf("price 100"u8) : 0] ^= 1;
        await File.WriteAllBytesAsync(Database, damage switch { "cut" => content[..8192], "empty" => [], _ => content });

        Assert.Contains(expected ?? "intact", CheckWithoutChange() ?? "intact", StringComparison.Ordinal);
    }

    [UnixFact("copies of open files")]
    public async Task Log_of_a_killed_peer_is_intact_and_stays()
    {
        using StorageDirectory running = new();
        await using (await WriteRowAsync(Path.Combine(running.Path, SqliteDocumentStorage.FileName)))
        {
            foreach (string file in Directory.GetFiles(running.Path))
                File.Copy(file, Path.Combine(_directory.Path, Path.GetFileName(file)));
        }

        Assert.NotEqual(0, new FileInfo(LogFile.PathOf(Database)).Length);
        Assert.Null(CheckWithoutChange());
    }

    [Fact]
    public async Task File_of_an_earlier_layout_is_intact_and_not_migrated()
    {
        await WriteAsync(Database, "0.2.0", [Row("a", "price 100")]);

        Assert.Null(CheckWithoutChange());
    }

    [Fact]
    public async Task Open_file_is_reported_as_in_use()
    {
        await using SqliteDocumentStorage open = await WriteRowAsync(Database);

        Assert.True(SqliteFaults.IsInUse(Assert.Throws<RecordStorageException>(() => DocumentFile.FindDamage(Database))));
    }

    private static async Task<SqliteDocumentStorage> WriteRowAsync(string file)
    {
        var storage = SqliteDocumentStorage.Of(file, new() { Sync = DiskSync.Normal, IdleDelay = Timeout.InfiniteTimeSpan }, Assert.Fail);
        Assert.Null(await storage.WriteAsync(Work, [Row("a", "price 100")]));
        return storage;
    }

    private string? CheckWithoutChange()
    {
        string[] before = ListFiles();
        string? damage = DocumentFile.FindDamage(Database);
        Assert.Equal(before, ListFiles());
        return damage;

        string[] ListFiles() =>
        [
            .. Directory.GetFiles(_directory.Path).Order(StringComparer.Ordinal)
                .Select(file => $"{file} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)))}"),
        ];
    }
}
