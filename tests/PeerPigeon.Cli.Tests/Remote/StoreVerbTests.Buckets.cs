using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Join;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Tests.Remote;

// Buckets, defaults and pruning.
public sealed partial class StoreVerbTests
{
    [Fact]
    public async Task Bucket_option_selects_the_bucket_and_usage_lists_its_keepers()
    {
        await KeepAsync("default, \"a&b\"");
        await OneAsync("store", "put", "apple", "3", "--bucket", "a&b");
        await OneAsync("store", "counter", "add", "visits", "--bucket", "a&b");

        Assert.Equal("3", await OneAsync("store", "get", "apple", "--bucket", "a&b"));
        Assert.Equal(("no documents", "0"), (await OneAsync("store", "list"), await OneAsync("store", "counter", "get", "visits")));
        Assert.Equal(0, await RunAsync("store", "usage"));
        Assert.Matches($"^bucket a&b: .*, 2 pending; .*kept by {_peers.First.PeerId.ToShortString()}$", _out.Lines[1]);
        Assert.Contains(_out.Lines, line => line.EndsWith($"documents of {Owner}", StringComparison.Ordinal));
        foreach (string[] command in (string[][])[["get", "apple"], ["watch"], ["map", "watch", "stock"]])
        {
            Assert.Equal(1, await RunAsync(["store", .. command, "--bucket", "photos"]));
            Assert.EndsWith("(bucket_not_kept)", _error.Lines[^1], StringComparison.Ordinal);
        }

        Assert.Equal(2, await RunAsync("store", "list", "--bucket", "a b"));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("", "--bucket", "")]
    [InlineData("* a b", "--bucket", "*", "--bucket", "a,b")]
    public void Join_keeps_the_listed_buckets(string? expected, params string[] options)
    {
        var parsed = PigeonProgram.Create(new() { In = Stream.Null, Out = _out, Error = _error })
            .Parse(["join", "ws://h:1", "--network", "a", .. options]);

        Assert.Equal(expected, JoinCommand.Read(parsed).Buckets is { } buckets ? string.Join(' ', buckets) : null);
    }

    [Fact]
    public async Task Default_is_written_only_once_and_the_current_value_is_printed()
    {
        foreach (string[] put in (string[][])[["put", "--space", "shared", "interval"], ["map", "put", "limits", "upper"]])
        {
            Assert.Equal("10", await OneAsync(["store", .. put, "10", "--default"]));
            await OneAsync(["store", .. put, "60"]);
            Assert.Equal("60", await OneAsync(["store", .. put, "10", "--default"]));
        }
    }

    [Fact]
    public async Task Export_covers_all_buckets_and_import_can_choose_another()
    {
        string file = Path.GetTempFileName();
        try
        {
            await KeepAsync("\"*\"");
            await OneAsync("store", "put", "pear", "4");
            await OneAsync("store", "map", "put", "stock", "apple", "3", "--bucket", "prices");
            Assert.Equal("2 exported, 0 skipped", await OneAsync("store", "export", file));
            Assert.Contains("\"version\":2", (await File.ReadAllLinesAsync(file))[0], StringComparison.Ordinal);
            await KeepAsync("\"*\"");

            await OneAsync("store", "import", file);
            await OneAsync("store", "export", file, "--bucket", "default");
            await OneAsync("store", "import", file, "--bucket", "archive");

            Assert.Equal("{}", await OneAsync("store", "map", "get", "stock"));
            Assert.Equal("3", await OneAsync("store", "map", "get", "stock", "apple", "--bucket", "prices"));
            Assert.Equal("4", await OneAsync("store", "get", "pear", "--bucket", "archive"));
        }
        finally
        {
            File.Delete(file);
            File.Delete($"{file}.previous");
        }
    }

    [Fact]
    public async Task Prune_lists_before_it_removes_and_reports_which_members_apply_it()
    {
        await _peers.LinkedAsync();
        PeerId gone = _peers.Second.PeerId;
        await _peers.Second.Storage.StoreAsync("report", 1);
        using CancellationTokenSource hung = new(TimeSpan.FromMinutes(2));      // the peers run in real time, so their state is polled
        while ((await _peers.First.Storage.ListAsync(cancellationToken: hung.Token)).Documents.IsEmpty)
            await Task.Delay(20, hung.Token);
        await _peers.Second.DisconnectAsync();
        while (_peers.First.GetPeers().Count + _peers.First.GetMembers().Members.Length > 0)
            await Task.Delay(20, hung.Token);

        Assert.Equal(0, await RunAsync("store", "prune", "--owner", $"{gone}", "--dry-run"));
        Assert.EndsWith($"documents of {gone} in bucket default", _out.Lines[0], StringComparison.Ordinal);
        Assert.Single((await _peers.First.Storage.ListAsync()).Documents);
        Assert.Equal(0, await RunAsync("store", "prune", "--owner", $"{gone}"));

        Assert.Contains("storage.operators", Assert.Single(_error.Lines), StringComparison.Ordinal);
        Assert.Equal("no documents", await OneAsync("store", "list"));
    }

    [Theory]
    [InlineData("POST", "api/store/prune?dry-run")]
    [InlineData("PUT", "api/storage/a?buckt=prices")]
    [InlineData("PUT", "api/storage/a?Default")]
    public async Task Misspelt_selector_is_refused(string method, string path)
    {
        using HttpClient http = new();
        using HttpRequestMessage request = new(new(method), $"{_peers.Host.Url}/{path}")
        {
            Content = new StringContent("1", System.Text.Encoding.UTF8, "application/json"),
        };

        using HttpResponseMessage response = await http.SendAsync(request);

        Assert.Contains("bad_command", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    private async Task KeepAsync(string buckets)
    {
        await _peers.DisposeAsync();
        _peers = await TwoPeers.StartOwnersAsync(hocon: $"peerpigeon.storage {{ catch-up-timeout = 100 ms, buckets = [{buckets}] }}");
    }
}
