using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

/// <summary>A mesh whose only neighbour is a legacy peer reads records that only that peer has.</summary>
public sealed class LinkedLegacyPeerTests : IDisposable
{
    private readonly MeshBench _bench = new();

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Record_of_a_linked_legacy_peer_is_readable_even_after_a_dht_fault(bool faulty)
    {
        _bench.Connect();
        PeerId legacyPeer = Peer(1);
        FakeLink link = _bench.LinkWithUnidentified(legacyPeer);
        if (faulty)
            _bench.Actors.Fail("/user/*/networks/team/dht");
        Task<DhtValue?> got = Task.FromResult<DhtValue?>(null);
        _bench.Run(() =>
        {
            got = _bench.Mesh.Dht.GetAsync("a");
            return Task.CompletedTask;
        });
        _bench.Actors.Time.RunUntilIdle();
        var query = JObject.Parse(Assert.Single(link.Texts, text => text.Contains("\"dht_query\"", StringComparison.Ordinal)));

        DhtRecord record = DhtRecord.Create(
            DhtKey.Plain(Team, "a"), RawJson.FromString("theirs"), legacyPeer, _bench.Actors.Time.Now.ToUnixTimeMilliseconds());
        _bench.Deliver(link, Encoding.UTF8.GetString(new DhtMessage.Response((string)query["data"]!["requestId"]!, record).Encode(legacyPeer, 0)));

        Assert.Equal("theirs", (string?)_bench.Run(() => got)!.Value);
    }
}
