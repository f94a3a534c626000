using PeerPigeon.Simulation;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>Large documents whose writer leaves before any other member has all their parts.</summary>
public sealed class InterruptedDocumentTests : DocumentBench
{
    private const string Book = "book";

    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(300);

    [Theory]
    [Trait("Category", "Long"), Trait("Tier", "Commit")]
    [InlineData(5)]
    [InlineData(70)]
    public void Newcomer_gets_the_last_complete_version_however_many_incomplete_ones_followed(int saves)
    {
        SimulatedPeer[] peers = Members(2);
        Store(peers[0], Book, Text('a'));
        World.Advance(2 * Minute);
        for (var i = 0; i < saves; i++)
        {
            Store(peers[0], Book, new string((char)('b' + (i % 20)), 1_000_000));
            World.Advance(TimeSpan.FromMilliseconds(100));
        }

        peers[0].Crash();
        SimulatedPeer newcomer = Members(1)[0];
        World.Advance(5 * Minute);
        long before = Traffic(newcomer);
        World.Advance(10 * Minute);

        Assert.Equal(Text('a'), Read(newcomer, Book));
        Assert.InRange(Traffic(newcomer) - before, 0, 1_000_000);
    }

    [Fact]
    public void Stalled_incomplete_version_does_not_block_writes()
    {
        SimulatedPeer[] peers = Interrupted();
        Assert.Equal(MeshErrors.Conflict, Refused(() => Append(peers[1])));      // it may still come

        World.Advance(5 * Minute);
        Append(peers[1]);
        peers[0].Join();
        World.Advance(2 * Minute);

        Assert.All(peers, peer => Assert.Equal(Text('a') + "c", Read(peer, Book)));
    }

    [Fact]
    public void Complete_version_stays_readable_when_another_has_the_same_timestamp()
    {
        SimulatedPeer[] peers = Members(3);
        peers[2].ClockSkew = 4 * Minute;      // so that both others write one millisecond after it
        Store(peers[2], Book, "before");
        World.Advance(5 * Second);
        peers[2].Crash();
        Array.ForEach(peers, peer => LimitUpload(peer, bytesPerSecond: 400_000));
        Run(() => Task.WhenAll(peers[..2].Select((peer, number) =>
            peer.Mesh.Storage.StoreAsync(Book, Text((char)('a' + number)), new() { Space = DocumentSpace.Shared }))));
        World.Advance(TimeSpan.FromMilliseconds(200));
        int winner = peers[0].Id.CompareTo(peers[1].Id) > 0 ? 0 : 1;
        peers[winner].Crash();
        World.Advance(10 * Minute);

        Assert.Equal(Text((char)('b' - winner)), Read(peers[1 - winner], Book));
        peers[winner].Join();
        World.Advance(2 * Minute);
        Assert.All(peers[..2], peer => Assert.Equal(Text((char)('a' + winner)), Read(peer, Book)));
    }

    private static long Traffic(SimulatedPeer peer) => peer.Mesh.GetPeers().Sum(link => link.BytesIn + link.BytesOut);

    private static string Text(char letter) => new(letter, 300_000);

    private DocumentUpdate Append(SimulatedPeer peer) => Run(() => peer.Mesh.Storage.UpdateAsync(Book, text => (string)text! + "c"));

    private SimulatedPeer[] Interrupted()
    {
        SimulatedPeer[] peers = Members(3);
        Store(peers[0], Book, Text('a'));
        World.Advance(2 * Minute);
        LimitUpload(peers[0], bytesPerSecond: 400_000);
        Store(peers[0], Book, Text('b'));
        World.Advance(Moment);
        peers[0].Crash();
        return peers;
    }
}
