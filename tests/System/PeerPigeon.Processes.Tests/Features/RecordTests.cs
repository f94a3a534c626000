using Newtonsoft.Json.Linq;

namespace PeerPigeon.Processes.Tests;

[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public class RecordTests
{
    private const int Peers = 12;
    private const int Records = 100;
    private static readonly TimeSpan Repaired = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task All_records_are_found_after_three_of_twelve_peers_are_killed()
    {
        await using PigeonProcess hub = await PigeonProcess.ReadyAsync("hub", "--listen", "http://127.0.0.1:0");
        string url = (string)hub.Events[0]["listen"]![0]!;
        List<PigeonProcess> peers = [];
        try
        {
            for (var i = 0; i < Peers; i++)
                peers.Add(
                    await PigeonProcess.ReadyAsync("join", url, "--network", "gaming", "--link", "direct", "--max-peers", "3", "--no-fallback"));
            await Task.WhenAll(peers.Select(peer => peer.LinkedAsync(2)));

            await WriteAllAsync([.. peers]);
            foreach (PigeonProcess killed in peers[..3])
                killed.ForceKill();
            await FindAllAsync([.. peers[3..]]);
        }
        finally
        {
            foreach (PigeonProcess peer in peers)
                await peer.DisposeAsync();
        }
    }

    [Fact]
    public async Task A_record_is_on_disk_when_it_is_acknowledged_and_outlives_the_process()
    {
        string state = Directory.CreateTempSubdirectory("pigeon-records").FullName;
        try
        {
            await using PigeonProcess hub = await PigeonProcess.ReadyAsync("hub", "--listen", "http://127.0.0.1:0");
            string url = (string)hub.Events[0]["listen"]![0]!;
            await using (PigeonProcess peer = await Join(url, state))
            {
                Assert.True((bool)(await peer.CommandAsync("dhtPut", ("key", "kept"), ("value", new JObject { ["a"] = 1 })))["ok"]!);
                peer.ForceKill();
            }

            await using PigeonProcess again = await Join(url, state);
            JObject found = await again.CommandAsync("dhtGet", ("key", "kept"));

            Assert.Equal(1, (int?)found["result"]?["value"]?["a"]);
            Assert.Equal(again.PeerId, (string?)found["result"]!["publisher"]);
            Assert.Equal("gaming", (string?)found["result"]!["networkName"]);
        }
        finally
        {
            Directory.Delete(state, recursive: true);
        }
    }

    private static Task<PigeonProcess> Join(string url, string state) =>
        PigeonProcess.ReadyAsync("join", url, "--network", "gaming", "--link", "direct", "--no-fallback", "--state", state);

    private static async Task WriteAllAsync(List<PigeonProcess> peers)
    {
        for (var i = 0; i < Records; i++)
        {
            PigeonProcess writer = peers[i % Peers];
            JObject put = await writer.CommandAsync("dhtPut", ("key", $"record-{i}"), ("value", i));
            // A write gets three replicas once every peer knows three others. Earlier writes are repeated.
            Assert.True((bool)put["ok"]! && (int)put["result"]!["owners"]! >= 1, put.ToString());
            if ((int)put["result"]!["owners"]! < 3)
                i--;
        }
    }

    // A read succeeds as soon as it reaches one of the four copies. Members detect the failures and repair replicas within 30 seconds.
    private static async Task FindAllAsync(PigeonProcess[] survivors)
    {
        DateTimeOffset end = TimeProvider.System.GetUtcNow() + Repaired;
        List<int> missing = [.. Enumerable.Range(0, Records)];
        while (missing.Count > 0 && TimeProvider.System.GetUtcNow() < end)
        {
            (int Record, JObject Reply)[] replies = await Task.WhenAll(missing.Select(
                async record => (record, await survivors[(record * 7) % survivors.Length].CommandAsync("dhtGet", ("key", $"record-{record}")))));
            missing = [.. replies.Where(reply => (int?)reply.Reply["result"]?.SelectToken("value") != reply.Record).Select(reply => reply.Record)];
        }

        Assert.Empty(missing);
    }
}
