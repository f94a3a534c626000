using System.Text;
using PeerPigeon.Actors;

namespace PeerPigeon.Cli.Tests.Remote;

// Maps, sets and counters, malformed JSON input, and backups.
public sealed partial class StoreVerbTests
{
    [Fact]
    public async Task Maps_sets_and_counters_are_changed_read_and_listed()
    {
        foreach ((string command, string output) in ((string, string)[])
            [
                ("map put stock apple 3", "written"), ("map get stock", """{"apple":3}"""), ("map get stock apple", "3"),
                ("map remove stock plum", "not present"), ("set add fruit pear", "added"), ("set add fruit pear", "already present"),
                ("set add fruit 7 --text", "added"), ("set remove fruit pear", "removed"), ("set get fruit", """["7"]"""),
                ("set contains fruit 7 --text", "true"), ("set contains fruit 7", "false"),
                ("counter add visits", "1"), ("counter add visits -5", "-4"), ("counter clear visits", "cleared"), ("counter get visits", "0"),
                ("reencrypt", "0 re-encrypted, 0 left"),
            ])
            Assert.Equal(output, await OneAsync(["store", .. command.Split(' ')]));

        Assert.Equal(0, await RunAsync("store", "usage"));
        Assert.Equal(["map stock", "set fruit", "tombstones"], _out.Lines.Skip(1).Select(line => line[20..]).Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("{\n  \"limit\": 5,\n}\n", "line 3")]
    [InlineData("// limits\r\n{\"limit\": 5}", "line 1")]
    [InlineData("\ufeff[1,\nNaN]", "line 2")]
    [InlineData("```json\n{}\n```", "line 1")]
    public async Task Malformed_JSON_input_is_refused_unless_the_text_option_is_given(string content, string line)
    {
        Assert.Equal(2, await RunAsync(["store", "put", "settings", "-"], new MemoryStream(Encoding.UTF8.GetBytes(content))));
        Assert.Contains(line, Assert.Single(_error.Lines), StringComparison.Ordinal);
        Assert.Null(await _peers.First.Storage.GetAsync("settings"));

        Assert.Equal(0, await RunAsync(["store", "put", "settings", "-", "--text"], new MemoryStream(Encoding.UTF8.GetBytes(content))));
    }

    [Theory]
    [InlineData("utf-8", "\r")]
    [InlineData("utf-16", "\r\n")]
    public async Task Export_imports_idempotently_on_another_peer_and_a_damaged_one_is_refused(string encoding, string lineEnd)
    {
        string file = Path.GetTempFileName();
        try
        {
            await FillAsync();
            Assert.Equal(0, await RunAsync("store", "export", file));
            Assert.Equal("7 exported, 0 skipped", _out.Lines[^1]);
            string[] lines = await File.ReadAllLinesAsync(file);
            await _peers.DisposeAsync();
            await InitializeAsync();

            await File.WriteAllLinesAsync(file, lines[..^1]);
            Assert.Equal(2, await RunAsync("store", "import", file));
            await File.WriteAllLinesAsync(file, lines.Select(line => line.Replace("pear", "peer", StringComparison.Ordinal)));
            Assert.Equal(2, await RunAsync("store", "import", file));
            await File.WriteAllBytesAsync(file, Encoding.Unicode.GetBytes(string.Join(lineEnd, lines)));
            Assert.Equal(2, await RunAsync("store", "import", file));
            Assert.Contains("save it as UTF-8", _error.Lines[^1], StringComparison.Ordinal);
            Assert.Empty((await _peers.First.Storage.GetUsageAsync()).Shares);
            await File.WriteAllTextAsync(file, string.Join(lineEnd, lines), Encoding.GetEncoding(encoding));
            for (var i = 0; i < 2; i++)
                Assert.Equal("7 imported, 0 skipped", await OneAsync("store", "import", file));

            Assert.Equal("7 exported, 0 skipped", await OneAsync("store", "export", file));
            Assert.Equal(lines[1..].Order(), (await File.ReadAllLinesAsync(file))[1..].Order());      // the header names the peer and the time
        }
        finally
        {
            File.Delete(file);
        }
    }

    private async Task FillAsync()
    {
        IMeshStorage storage = _peers.First.Storage;
        foreach (DocumentSpace space in (DocumentSpace[])[DocumentSpace.Shared, DocumentSpace.Private])
            await storage.StoreAsync("a/b ü", 12345678901234567.89m, new() { Space = space });
        await storage.StoreAsync("deed", "v", new() { Space = DocumentSpace.Frozen });
        await storage.Map("stock").SetAsync("", "no name");
        await storage.Set("fruit").AddAsync("pear");
        await storage.Set("fruit").AddAsync(new Newtonsoft.Json.Linq.JArray(1));
        await storage.Counter("visits").AddAsync(41);
    }
}
