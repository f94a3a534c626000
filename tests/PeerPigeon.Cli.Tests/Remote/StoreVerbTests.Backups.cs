using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.Cli.Tests.Remote;

// Exports and imports at peers that may lack data.
public sealed partial class StoreVerbTests
{
    private DirectoryInfo? _backups;

    private string Backup => Path.Combine((_backups ??= Directory.CreateTempSubdirectory()).FullName, "nightly.jsonl");

    [Fact]
    public async Task Exports_from_a_new_disk_keep_the_backup_every_night()
    {
        await FillAsync();
        await OneAsync("store", "export", Backup);
        await KeepAsync("default");

        await AssertKeptAsync("the export is empty");
        Assert.Single(_backups!.GetFiles());
        for (var night = 1; night <= 10; night++)
        {
            await _peers.First.Storage.StoreAsync("status", $"night {night}");
            await AssertKeptAsync("another peer");
        }

        await CompareAsync();
        await AssertKeptAsync("another peer");
        Assert.Equal(2, _backups.GetFiles().Length);
        Assert.Contains("night 10", await File.ReadAllTextAsync($"{Backup}.unverified"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Lone_peer_exports_and_keeps_the_previous_and_the_last_compared_file()
    {
        await File.WriteAllTextAsync(Backup, """
            {"format":"peerpigeon-store","version":1}
            {"kind":"document","name":"status","space":"private","value":"night 0"}
            {"end":1}
            """);
        for (var night = 1; night <= 4; night++)
        {
            await _peers.First.Storage.StoreAsync("status", $"night {night}");
            await OneAsync("store", "export", Backup);
            Assert.Contains("the previous file is kept as", Assert.Single(_error.Lines), StringComparison.Ordinal);
        }

        Assert.Equal(3, _backups!.GetFiles().Length);
        foreach ((string suffix, int night) in new[] { ("", 4), (".previous", 3), (".compared", 0) })
            Assert.Contains($"night {night}", await File.ReadAllTextAsync(Backup + suffix), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Export_that_lacks_most_items_needs_a_comparison()
    {
        await OneAsync("store", "put", "pear", "1");
        await OneAsync("store", "export", Backup);
        await OneAsync("store", "delete", "pear");
        await OneAsync("store", "put", "apple", "1");
        await AssertKeptAsync("with no other member");

        await CompareAsync();
        await OneAsync("store", "export", Backup);
        Assert.Contains("lacks most of the previous items", Assert.Single(_error.Lines), StringComparison.Ordinal);
        Assert.DoesNotContain("pear", await File.ReadAllTextAsync(Backup), StringComparison.Ordinal);
        await OneAsync("store", "export", Backup);
        Assert.Empty(_error.Lines);
        Assert.Contains("pear", await File.ReadAllTextAsync($"{Backup}.larger"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Export_from_a_full_store_keeps_the_backup()
    {
        await _peers.DisposeAsync();
        _peers = await TwoPeers.StartOwnersAsync(hocon: "peerpigeon.storage { catch-up-timeout = 100 ms, documents = 16 }");
        await OneAsync("store", "put", "pear", "1");
        await OneAsync("store", "export", Backup);
        await OneAsync("store", "put", "pear", "2");
        for (var i = 0; i < 16; i++)
            await _peers.Second.Storage.Set("fruit").AddAsync(i);
        await CompareAsync();

        await AssertKeptAsync("all of bucket 'default'");
    }

    [Fact]
    public async Task Export_that_skips_items_keeps_the_backup()
    {
        string state = Path.Combine(Path.GetDirectoryName(Backup)!, "state");
        await RestartAsync("default, prices");
        await OneAsync("store", "put", "pear", "1");
        await OneAsync("store", "put", "apple", "1", "--bucket", "prices");
        await OneAsync("store", "export", Backup);
        await RestartAsync("default");

        await AssertKeptAsync("the export is incomplete");

        async Task RestartAsync(string buckets)
        {
            await _peers.DisposeAsync();
            _peers = await TwoPeers.StartAsync(state, hocon: $"peerpigeon.storage {{ catch-up-timeout = 100 ms, buckets = [{buckets}] }}");
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Older_file_warns_about_counters_and_loses_to_later_changes(int version)
    {
        await File.WriteAllTextAsync(Backup, $$"""
            {"format":"peerpigeon-store","version":{{version}}}
            {"kind":"counter","name":"visits","value":41}
            {"kind":"map","name":"stock","field":"apple","value":1}
            {"kind":"document","name":"price","space":"shared","value":1}
            {"end":3}
            """);
        File.SetLastWriteTimeUtc(Backup, DateTime.UnixEpoch.AddYears(30));
        await _peers.Second.Storage.Map("stock").SetAsync("apple", 2);
        await _peers.Second.Storage.StoreAsync("price", 2, new() { Space = DocumentSpace.Shared });

        await OneAsync("store", "import", Backup);
        Assert.Contains("counter 'visits' can count twice", Assert.Single(_error.Lines), StringComparison.Ordinal);
        await OneAsync("store", "import", Backup);
        Assert.Empty(_error.Lines);
        await CompareAsync();

        Assert.Equal("41", await OneAsync("store", "counter", "get", "visits"));
        Assert.Equal("2", await OneAsync("store", "map", "get", "stock", "apple"));
        Assert.Equal(2, await _peers.First.Storage.GetAsync<int>("price"));
    }

    [Fact]
    public async Task Export_keeps_a_file_that_is_no_export()
    {
        await CompareAsync();
        await OneAsync("store", "put", "pear", "1");
        string key = Path.Combine(Path.GetDirectoryName(Backup)!, "peer.json");
        await File.WriteAllTextAsync(Backup, "accounts");
        await File.WriteAllTextAsync(key, "key");

        await OneAsync("store", "export", Backup);

        Assert.Equal("accounts", await File.ReadAllTextAsync($"{Backup}.previous-1"));
        Assert.Equal(2, await RunAsync("store", "export", key));
        Assert.Equal("key", await File.ReadAllTextAsync(key));
    }

    [Fact]
    public async Task Largest_export_survives_when_the_store_shrinks_twice()
    {
        await CompareAsync();
        foreach (int count in (int[])[7, 3, 1])
        {
            await _peers.First.Storage.Set("fruit").ClearAsync();
            for (var i = 0; i < count; i++)
                await _peers.First.Storage.Set("fruit").AddAsync(i);
            await OneAsync("store", "export", Backup);
        }

        Assert.Contains("\"end\":7", await File.ReadAllTextAsync($"{Backup}.larger"), StringComparison.Ordinal);
        Assert.Contains("\"end\":3", await File.ReadAllTextAsync($"{Backup}.previous"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("prices", "does not keep bucket 'default'")]
    [InlineData("default, prices", "reports a loss")]
    public async Task Export_after_a_loss_or_without_the_default_bucket_keeps_the_backup(string buckets, string reason)
    {
        string state = Directory.CreateDirectory(Path.Combine(Path.GetDirectoryName(Backup)!, "state")).FullName;
        if (buckets != "prices")
            await File.WriteAllTextAsync(Path.Combine(state, "documents.db.losses"), "a page was destroyed");
        await File.WriteAllTextAsync(Backup, """
            {"format":"peerpigeon-store","version":2}
            {"kind":"document","name":"pear","space":"private","value":1}
            {"kind":"document","name":"apple","space":"private","value":1,"bucket":"prices"}
            {"end":2}
            """);
        await _peers.DisposeAsync();
        _peers = await TwoPeers.StartAsync(state, hocon: $"peerpigeon.storage {{ catch-up-timeout = 100 ms, buckets = [{buckets}] }}");
        await _peers.First.Storage.Bucket("prices").StoreAsync("apple", 1);

        await AssertKeptAsync(reason);
    }

    private async Task AssertKeptAsync(string reason)
    {
        string before = await File.ReadAllTextAsync(Backup);
        Assert.Equal(1, await RunAsync("store", "export", Backup, "--json"));
        Assert.Contains(reason, Assert.Single(_error.Lines), StringComparison.Ordinal);
        Assert.NotEqual(Backup, (string?)JObject.Parse(_out.Lines.First(line => line.Contains("\"exported\"", StringComparison.Ordinal)))["file"]);
        Assert.Equal(before, await File.ReadAllTextAsync(Backup));
    }

    private async Task CompareAsync()
    {
        await _peers.LinkedAsync();
        using CancellationTokenSource hung = new(HangGuard);
        while (_peers.First.Storage.CatchUp != CatchUpState.Compared)
            await Task.Delay(20, hung.Token);
    }
}
