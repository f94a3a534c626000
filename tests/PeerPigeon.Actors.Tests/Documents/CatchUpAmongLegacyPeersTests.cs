using PeerPigeon.Protocol;
using PeerPigeon.Simulation;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>A read waits for native members, but not for legacy peers, which cannot synchronize.</summary>
public sealed class CatchUpAmongLegacyPeersTests : DocumentBench
{
    [Theory]
    [InlineData(2, "family", false, "default")]
    [InlineData(8, "family", false, "default")]
    [InlineData(8, "family", false, "maps")]
    [InlineData(20, "family", false, "default")]
    [InlineData(2, "family", true, "default")]
    [InlineData(2, "global", false, "default")]
    public void Read_does_not_wait_for_legacy_peers(int count, string network, bool isLegacyHub, string bucket)
    {
        SimulatedHub hub = isLegacyHub ? World.AddLegacyHub("legacy") : World.Hub;
        AddLegacyPeers(count, hub, network);
        SimulatedPeer service = World.Add(new() { NetworkName = network, Buckets = ["*"] }, TimeSpan.Zero, hub);
        DateTimeOffset start = World.Now;
        World.Advance(Second / 2);

        Assert.Null(Run(() => service.Mesh.Storage.Bucket(bucket).GetAsync("state")));

        Assert.InRange(World.Now - start, TimeSpan.Zero, 8 * Second);
        Assert.Equal(CatchUpState.Alone, service.Mesh.Storage.CatchUp);
    }

    [Theory]
    [InlineData(2, false)]
    [InlineData(8, false)]
    [InlineData(2, true)]
    public void Read_waits_for_a_native_member_that_is_not_linked_yet(int count, bool isLegacyHub)
    {
        SimulatedHub hub = isLegacyHub ? World.AddLegacyHub("legacy") : World.Hub;
        SimulatedPeer keeper = World.Add(new() { NetworkName = "family", AllowGlobalFallback = false }, TimeSpan.Zero, hub);
        AddLegacyPeers(count, hub);
        SimulatedPeer service = World.Add(new() { NetworkName = "family" }, TimeSpan.Zero, hub);
        using IDisposable partition = World.Links.Partition([keeper.Id]);

        World.Advance(15 * Second);

        Assert.Equal(CatchUpState.Pending, service.Mesh.Storage.CatchUp);
    }

    [Fact]
    public void Read_finds_the_document_of_a_native_member_among_legacy_peers()
    {
        Store(Members(1)[0], "state", "saved");
        AddLegacyPeers(8, World.Hub);
        SimulatedPeer service = Add();
        World.Advance(Second / 2);

        Assert.Equal("saved", Read(service, "state"));
    }

    [Fact]
    public void Read_waits_for_peers_that_the_hub_counts_but_has_not_introduced()
    {
        AddLegacyPeers(24, World.Hub);
        SimulatedPeer service = Add();

        World.Advance(12 * Second);

        Assert.Equal(CatchUpState.Pending, service.Mesh.Storage.CatchUp);
    }

    private void AddLegacyPeers(int count, SimulatedHub hub, string network = "family")
    {
        for (var i = 0; i < count; i++)
            World.AddLegacyPeer(NetworkName.Parse(network), TimeSpan.Zero, hub);
        World.Advance(Minute);
    }
}
