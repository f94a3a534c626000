using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

public sealed class PrivateRecordTests : MessagingSpec
{
    [Fact]
    public void Private_record_is_read_only_by_its_owner_even_after_a_restart()
    {
        TestPeer owner = Add("owner", mesh => mesh.StatePath = "disk");
        TestPeer other = Add("other");
        Pass(5);
        string key = World.Run(() => owner.Mesh.Dht.PutAsync("pin", "4711", new() { Space = RecordSpace.Private })).Key;

        owner.Crash();
        owner.Start();

        Assert.Equal("4711", World.Run(() => owner.Mesh.Dht.GetAsync<string>(key)));
        Fails(MeshErrors.NotReadable, () => World.Run(() => other.Mesh.Dht.GetAsync(key)));
    }

    [Fact]
    public void Private_record_in_clear_text_of_an_earlier_release_is_read()
    {
        using MeshBench bench = new();
        bench.Connect();
        DhtProtocol.Put put = new("pin", RawJson.FromString("4711"), new() { Space = RecordSpace.Private });
        bench.Actors.Tell(bench.Actor, new MeshProtocol.UseDht(put, InFallback.StaysHome), bench.Actors.NewProbe());

        Assert.Equal("4711", bench.Run(() => bench.Mesh.Dht.GetAsync<string>("pin", new() { Owner = bench.Mesh.PeerId })));
    }
}
