using PeerPigeon.Simulation;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>A clock that is briefly ahead only hides expiring documents, and one that is behind does not shorten their lives.</summary>
public sealed class WrongClockTests : DocumentBench
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromHours(8);

    [Theory]
    [InlineData(2, 1, 12, false)]      // a reader
    [InlineData(2, 1, 24 * 30, true)]
    [InlineData(2, 0, 12, false)]      // the writer
    [InlineData(2, 0, 24 * 30, true)]
    [InlineData(1, 0, 24 * 30, false)]      // the writer, with no other clock to ask
    [InlineData(1, 0, 24 * 30, true)]
    public void Document_is_back_as_soon_as_the_clock_is_corrected(int members, int wrong, int hoursAhead, bool restarts)
    {
        SimulatedPeer[] peers = Members(members);
        StoreOffer(peers[0]);

        peers[wrong].ClockSkew = TimeSpan.FromHours(hoursAhead);
        if (restarts)
            Restart(peers[wrong]);
        World.Advance(120 * Minute);
        Assert.Null(Read(peers[wrong], "offer"));
        peers[wrong].ClockSkew = TimeSpan.Zero;

        Assert.All(peers, peer => Assert.Equal("2 for 1", Read(peer, "offer")));
        World.Advance(Lifetime + (10 * Minute));
        Assert.All(peers, peer => Assert.Empty(peer.Disk.VersionsOf("family:offer")));
    }

    [Fact]
    public void Document_that_arrives_while_the_clock_is_ahead_is_kept()
    {
        SimulatedPeer[] peers = Members(2);
        Store(peers[0], "first", 1);
        World.Advance(Minute);
        peers[1].ClockSkew = 30 * Day;
        StoreOffer(peers[0]);
        peers[0].Crash();
        peers[1].ClockSkew = TimeSpan.Zero;

        Assert.Equal("2 for 1", Read(peers[1], "offer"));
    }

    [Fact]
    public void Lone_peer_deletes_a_long_lived_document_once_its_clock_has_been_steady_for_a_day()
    {
        SimulatedPeer peer = Members(1)[0];
        Run(() => peer.Mesh.Storage.StoreAsync("offer", 1, new() { Space = DocumentSpace.Shared, TimeToLive = 30 * Day }));
        peer.ClockSkew = 31 * Day;
        Restart(peer);

        World.Advance(Day / 2);
        Assert.Single(peer.Disk.VersionsOf("family:offer"));
        World.Advance((Day / 2) + (90 * Minute));
        Assert.Empty(peer.Disk.VersionsOf("family:offer"));
    }

    [Theory]
    [InlineData(1, 12, false)]
    [InlineData(1, 24 * 30, true)]
    [InlineData(2, 12, false)]
    [InlineData(2, 24 * 30, true)]
    [InlineData(3, 24 * 30, false)]
    public void Document_written_while_the_clock_is_behind_lives_for_its_whole_time(int members, int hoursBehind, bool restarts)
    {
        SimulatedPeer[] peers = Members(members);
        Store(peers[0], "first", 1);
        World.Advance(Minute);
        peers[0].ClockSkew = TimeSpan.FromHours(-hoursBehind);
        if (restarts)
            Restart(peers[0]);

        StoreOffer(peers[0]);
        World.Advance(30 * Minute);
        peers[0].ClockSkew = TimeSpan.Zero;
        World.Advance(Lifetime - (60 * Minute));

        Assert.All(peers, peer => Assert.Equal("2 for 1", Read(peer, "offer")));
        World.Advance(60 * Minute);
        Assert.All(peers, peer => Assert.Null(Read(peer, "offer")));
    }

    [Fact]
    public void Clock_of_one_member_that_is_ahead_does_not_prolong_a_document()
    {
        SimulatedPeer[] peers = Members(2);
        peers[1].ClockSkew = 30 * Day;
        Restart(peers[1]);
        Store(peers[1], "first", 1);
        World.Advance(Minute);

        StoreOffer(peers[0]);
        World.Advance(Lifetime);

        Assert.Null(Read(peers[0], "offer"));
    }

    [Fact]
    public void Document_stays_expired_after_the_writer_has_slept()
    {
        SimulatedPeer peer = Members(1)[0];
        StoreOffer(peer);

        peer.ClockSkew = Day;      // the monotonic clock stands still during sleep
        World.Advance(5 * Minute);

        Assert.Null(Read(peer, "offer"));
    }

    [Fact]
    public void Document_that_a_fast_clock_hides_still_needs_copies()
    {
        SimulatedPeer[] peers = Members(2);
        peers[1].Disk.IsFull = true;
        StoreOffer(peers[0]);

        peers[0].ClockSkew = Day;
        Assert.Equal(MeshErrors.NotAcknowledged, Refused(() => Do(() => peers[0].Mesh.Storage.WaitForCopiesAsync(1, 5 * Second))));

        peers[1].Disk.IsFull = false;
        Do(() => peers[0].Mesh.Storage.WaitForCopiesAsync(1, 30 * Second));
        Assert.Single(peers[1].Disk.VersionsOf("family:offer"));
    }

    private void StoreOffer(SimulatedPeer peer)
    {
        Run(() => peer.Mesh.Storage.StoreAsync("offer", "2 for 1", new() { Space = DocumentSpace.Shared, TimeToLive = Lifetime }));
        World.Advance(Minute);
    }
}
