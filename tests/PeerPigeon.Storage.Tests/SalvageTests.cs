using Microsoft.Data.Sqlite;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Storage.Tests.QueueStore;
using static PeerPigeon.Storage.Tests.StorageDirectory;

namespace PeerPigeon.Storage.Tests;

[Trait("Tier", "Commit")]
public sealed class SalvageTests : IDisposable
{
    private const int Page = SqliteFileOpener.PageBytes, Documents = 20, MostRowsInAPage = 25;

    private static readonly int[] Waiting = [.. Enumerable.Range(41, 60)];

    private readonly QueueStore _store = new();

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("zeros")]
    [InlineData("noise")]
    [InlineData("bit")]
    public async Task Damage_to_any_page_costs_at_most_its_rows_and_is_reported(string damage)
    {
        byte[] sound = await FillAsync();
        Random random = new(82);
        for (var page = 0; page < sound.Length / Page; page++)
        {
            byte[] damaged = [.. sound];
            if (damage == "zeros")
                Array.Clear(damaged, page * Page, Page);
            else if (damage == "noise")
                random.NextBytes(damaged.AsSpan(page * Page, Page));
            else
                damaged[(page * Page) + random.Next(Page)] ^= (byte)(1 << random.Next(8));
            _store.Reset(damaged);

            Found found = await _store.ReopenAsync();

            int unaccounted = Waiting.Length - found.Whole.Length - found.WithoutBody.Length + Documents - found.Documents;
            Assert.True(unaccounted == 0 || found.Losses.Length > 0, $"page {page + 1}: {unaccounted} rows were lost silently");
            Assert.True(unaccounted + found.WithoutBody.Length <= MostRowsInAPage, $"page {page + 1} cost {unaccounted} rows");
            Assert.Empty(found.Whole.Concat(found.WithoutBody).Except(Waiting));
            if (File.Exists($"{_store.File}.damaged-1"))
                Assert.Equal(damaged, File.ReadAllBytes($"{_store.File}.damaged-1"));
        }
    }

    [Fact]
    public async Task Damaged_schema_costs_nothing()
    {
        byte[] sound = await FillAsync();
        foreach (int position in (int[])[0, 16, 47, sound.AsSpan().IndexOf("head_checksum"u8), sound.AsSpan().IndexOf("queue_bodies"u8)])
        {
            byte[] damaged = [.. sound];
            damaged[position] ^= 1;
            _store.Reset(damaged);

            Found found = await _store.ReopenAsync();

            Assert.Equal(Waiting, found.Whole);
            Assert.Equal(Documents, found.Documents);
        }
    }

    [Fact]
    public async Task Flipped_bit_in_the_header_costs_nothing()
    {
        const int LayoutNumberAt = 63;      // a small change of it looks like a later version, whose file is refused
        byte[] sound = await FillAsync();
        foreach (int position in Enumerable.Range(16, 56).Where(position => position != LayoutNumberAt))
        {
            byte[] damaged = [.. sound];
            damaged[position] ^= 4;
            _store.Reset(damaged);

            await using (SqliteDocumentStorage storage = _store.Open())
                await AddAsync(storage, 101);

            Assert.Equal(Waiting.Length + 1, (await _store.ReopenAsync()).Whole.Length);
        }
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(3, true)]
    [InlineData(3, false)]
    public async Task Flipped_bit_in_the_key_of_the_first_or_last_head_is_reported(int number, bool hasBody)
    {
        await using (SqliteDocumentStorage storage = _store.Open())
        {
            QueueRow[] rows = [.. Enumerable.Range(1, 3).Select(Message).Select(row => hasBody ? row : row with { Body = null })];
            Assert.Null(await ((IQueueStorage)storage).WriteQueueAsync(Work, rows, mayUseReserve: true));
        }

        byte[] sound = File.ReadAllBytes(_store.File);
        int name = sound.AsSpan(0, sound.AsSpan().IndexOf(Message(number).Head)).LastIndexOf("work"u8);

        // The types of the columns precede the name.
        foreach ((int position, int bit) in from position in Enumerable.Range(name - 5, 9) from bit in (int[])[1, 2, 128] select (position, bit))
        {
            byte[] damaged = [.. sound];
            damaged[position] ^= (byte)bit;
            _store.Reset(damaged);

            Found found = await _store.ReopenAsync();

            int left = found.Whole.Length + found.WithoutBody.Length;
            Assert.True(left == 3 || found.Losses.Length > 0, $"bit {bit} at {position - name} was not reported");
            Assert.True(left == 3 || !hasBody || position < name || bit == 128, $"bit {bit} at {position - name} was not corrected");
            File.Delete(_store.File + LossReport.Extension);
            Assert.Empty((await _store.ReopenAsync()).Losses);
        }
    }

    [Fact]
    public async Task Lone_head_in_a_network_with_a_similar_name_stays_there()
    {
        var other = NetworkName.Parse("worj");
        await using (SqliteDocumentStorage storage = _store.Open())
        {
            await AddAsync(storage, 1, 2);
            Assert.Null(await ((IQueueStorage)storage).WriteQueueAsync(other, [Message(2) with { Body = null }], mayUseReserve: true));
        }

        using (SqliteConnection connection = new($"Data Source={_store.File};Pooling=False"))
        {
            connection.Open();
            connection.Execute("DELETE FROM queue_heads WHERE network = 'work' AND number = 2");
        }

        Found found = await _store.ReopenAsync();

        Assert.Equal((1, 0), (Assert.Single(found.Whole), found.Losses.Length));
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(75, 15)]
    [InlineData(99, 45)]
    public async Task Truncated_file_keeps_the_rows_before_the_cut(int percent, int atLeast)
    {
        byte[] sound = await FillAsync();
        File.WriteAllBytes(_store.File, sound[..(sound.Length * percent / 100)]);

        Found found = await _store.ReopenAsync();

        Assert.InRange(found.Whole.Length, atLeast, Waiting.Length);
        Assert.Single(found.Losses);
    }

    [Fact]
    public async Task Missing_file_is_reported_until_the_loss_is_cleared()
    {
        await FillAsync();
        File.Delete(_store.File);

        string loss = Assert.Single((await _store.ReopenAsync()).Losses);
        Assert.Contains("is missing", loss, StringComparison.Ordinal);
        Assert.Equal([loss], (await _store.ReopenAsync()).Losses);

        await using (SqliteDocumentStorage storage = _store.Open())
            Assert.Equal(loss, Assert.Single(storage.Losses.Clear()));
        Assert.Empty((await _store.ReopenAsync()).Losses);
    }

    [Fact]
    public async Task Damaged_head_is_reported_once()
    {
        byte[] bytes = await FillAsync();
        bytes[bytes.AsSpan().LastIndexOf(Message(Waiting[^1]).Head)] ^= 1;
        _store.Reset(bytes);

        Assert.Single((await _store.ReopenAsync()).Losses);
        File.Delete(_store.File + LossReport.Extension);

        Found found = await _store.ReopenAsync();
        Assert.Equal((Waiting.Length - 1, 0), (found.Whole.Length, found.Losses.Length));
    }

    [Theory]
    [InlineData(".salvaging", true)]
    [InlineData(".salvaged", true)]
    [InlineData(".salvaged", false)]
    public async Task Interrupted_salvage_is_repeated_or_completed(string stage, bool isOriginalInPlace)
    {
        byte[] sound = await FillAsync(), damaged = [.. new byte[Page], .. sound[Page..]];
        File.WriteAllBytes(_store.File + stage, stage == ".salvaged" ? sound : sound[..Page]);
        File.Delete(_store.File);
        File.WriteAllBytes(isOriginalInPlace ? _store.File : $"{_store.File}.damaged-1", damaged);

        Assert.Equal(Waiting, (await _store.ReopenAsync()).Whole);
        Assert.Equal(damaged, File.ReadAllBytes($"{_store.File}.damaged-1"));
    }

    [Fact]
    public async Task Salvage_that_cannot_be_recorded_leaves_the_file_in_place()
    {
        byte[] damaged = [.. new byte[Page], .. (await FillAsync())[Page..]];
        _store.Reset(damaged);
        DirectoryInfo obstacle = Directory.CreateDirectory(_store.File + LossReport.Extension);

        await using (SqliteDocumentStorage storage = _store.Open())
        {
            await Assert.ThrowsAsync<RecordStorageException>(async () => await storage.LoadAsync(Work));
            Assert.Contains("cannot be copied", storage.Fault?.ToString(), StringComparison.Ordinal);
        }

        Assert.Equal(damaged, File.ReadAllBytes(_store.File));
        obstacle.Delete();
        Assert.Equal(Waiting, (await _store.ReopenAsync()).Whole);
    }

    [Fact]
    public async Task File_of_version_020_is_salvaged_and_migrated()
    {
        await DocumentFiles.WriteAsync(_store.File, "0.2.0", Rows());
        _store.Reset([.. new byte[Page], .. File.ReadAllBytes(_store.File)[Page..]]);

        Assert.Equal(Documents, (await _store.ReopenAsync()).Documents);
    }

    private static StoredEntry[] Rows() => [.. Enumerable.Range(0, Documents).Select(i => DocumentFiles.Row($"d{i}", new string('x', 300)))];

    // The removed messages remain in free pages.
    private async Task<byte[]> FillAsync()
    {
        await using (SqliteDocumentStorage storage = _store.Open())
        {
            Assert.Null(await storage.WriteAsync(Work, Rows()));
            await AddAsync(storage, Enumerable.Range(1, 100));
            await RemoveAsync(storage, Enumerable.Range(1, 40));
        }

        return File.ReadAllBytes(_store.File);
    }
}
