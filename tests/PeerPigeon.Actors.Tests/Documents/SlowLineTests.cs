using PeerPigeon.Simulation;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>Members on a link with little bandwidth or a long round trip.</summary>
public sealed class SlowLineTests : DocumentBench
{
    private const long BytesPerSecond = 8_000;

    [Fact]
    [Trait("Tier", "Commit")]
    public void A_newcomer_behind_a_slow_line_gets_all_documents()
    {
        SimulatedPeer[] peers = Members(2);
        RestartOffline(peers[1]);
        for (var i = 0; i < 8; i++)
            Store(peers[0], $"d{i}", new string('x', 60_000));
        World.Advance(Minute);
        World.Links.LimitBandwidth(peers[1].Id, BytesPerSecond, BytesPerSecond);

        peers[1].Join();
        World.Advance(5 * Minute);

        Assert.Equal((8, CatchUpState.Compared), (Names(peers[1]).Length, peers[1].Mesh.Storage.CatchUp));
    }

    [Theory, InlineData(4_500), InlineData(9_000), InlineData(15_000)]
    public void Newcomer_fetches_several_documents_in_each_round_trip(int bytes)
    {
        const int Documents = 120;
        TimeSpan roundTrip = Second / 5;
        SimulatedPeer[] peers = Members(2);
        RestartOffline(peers[1]);
        for (var i = 0; i < Documents; i++)
            Store(peers[0], $"d{i}", new string('x', bytes));
        World.Advance(Minute);
        World.Links.Options = new() { MinLatency = roundTrip / 2, MaxLatency = roundTrip / 2 };

        peers[1].Join();
        TimeSpan took = TimeUntil(() => peers[1].Mesh.Storage.CatchUp == CatchUpState.Compared, Minute);

        Assert.Equal(Documents, Names(peers[1]).Length);
        Assert.InRange(took / roundTrip, 1, Documents * 2 / 3);
    }

    [Fact]
    [Trait("Category", "Long"), Trait("Tier", "Commit")]
    public void Waiting_for_copies_of_many_writes_sends_little_more_than_their_ids()
    {
        const int Writes = 3000;
        SimulatedPeer[] peers = Members(2);
        for (var i = 0; i < Writes; i++)
            Store(peers[0], $"d{i}", i);
        World.Advance(5 * Minute);
        World.Links.LimitBandwidth(peers[0].Id, BytesPerSecond, BytesPerSecond);
        long before = Sent(peers[0]);

        Do(() => peers[0].Mesh.Storage.WaitForCopiesAsync(1, Minute / 2));
        World.Advance(Minute);

        Assert.InRange(Sent(peers[0]) - before, Writes * sizeof(long), Writes * 40);
    }

    private static long Sent(SimulatedPeer peer) => peer.Mesh.GetPeers().Sum(link => link.BytesOut);
}
