using PeerPigeon.Simulation;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>Documents that travel in parts, while members come and go.</summary>
[Trait("Tier", "Commit")]
public sealed class LargeDocumentTests : DocumentBench
{
    private const string Book = "book";

    public LargeDocumentTests() : base("peerpigeon.storage.bytes = 9 MiB")
    {
    }

    [Fact]
    public void Current_version_stays_readable_until_the_next_is_complete()
    {
        SimulatedPeer[] peers = Members(3);
        Store(peers[0], Book, Text('a'));
        World.Advance(2 * Minute);
        Assert.All(peers, peer => Assert.Equal(Text('a'), Read(peer, Book)));

        LimitUpload(peers[0], bytesPerSecond: 400_000);
        Store(peers[0], Book, Text('b'));
        World.Advance(TimeSpan.FromMilliseconds(300));
        peers[0].Crash();      // before the others have all of it
        World.Advance(10 * Minute);
        Assert.All(peers[1..], peer => Assert.Equal(Text('a'), Read(peer, Book)));
        SimulatedPeer newcomer = Members(1)[0];
        World.Advance(2 * Minute);
        Assert.Equal(Text('a'), Read(newcomer, Book));

        peers[0].Join();
        World.Advance(5 * Minute);
        Assert.All([.. peers, newcomer], peer => Assert.Equal(Text('b'), Read(peer, Book)));
        Assert.All(peers, peer => Assert.Equal(0, peer.Mesh.Storage.PendingCount));
        long held = peers[0].Counters.Documents.Held;
        Assert.All(peers, peer => Assert.Equal(held, peer.Counters.Documents.Held));
    }

    [Fact]
    public void Partly_received_document_is_listed_with_its_progress()
    {
        SimulatedPeer[] peers = Members(2);
        Store(peers[0], Book, new string('a', 3_000_000));
        for (var i = 0; i < 100 && Names(peers[1]).Length == 0; i++)
            World.Advance(TimeSpan.FromMilliseconds(50));

        DocumentInfo listed = Assert.Single(Run(() => peers[1].Mesh.Storage.ListAsync()).Documents);
        Assert.InRange(listed.Arrived, 0, listed.Bytes - 1);
        Assert.False(listed.IsReadable);
        Assert.Equal(MeshErrors.Busy, Refused(() => Read(peers[1], Book)));
        World.Advance(2 * Minute);
        listed = Assert.Single(Run(() => peers[1].Mesh.Storage.ListAsync()).Documents);
        Assert.Equal((3_000_002, true), (listed.Arrived, listed.IsReadable));
    }

    [Fact]
    public void Private_document_of_several_megabytes_is_readable_by_its_granted_readers()
    {
        SimulatedPeer[] peers = Members(2);
        Document document = Store(peers[0], Book, new string('a', 2_900_000), DocumentSpace.Private);
        Run(() => peers[0].Mesh.Storage.GrantAsync(Book, peers[1].Id));
        World.Advance(3 * Minute);

        Assert.Equal(2_900_000, Read(peers[0], Book)!.Length);
        Assert.Equal(2_900_000, Read(peers[1], document.Name)!.Length);
    }

    [Fact]
    public void Owner_that_lost_its_disk_does_not_overwrite_existing_grants()
    {
        SimulatedPeer[] peers = Members(2);
        Document document = Store(peers[0], Book, new string('a', 2_000_000), DocumentSpace.Private);
        Run(() => peers[0].Mesh.Storage.GrantAsync(Book, peers[1].Id));
        World.Advance(3 * Minute);

        peers[0].Crash();
        peers[0].Disk.Clear();
        peers[0].Join();
        for (var i = 0; i < 1000 && Names(peers[0]).Length == 0; i++)
            World.Advance(TimeSpan.FromMilliseconds(20));
        Assert.Equal(MeshErrors.Busy, Refused(() => Store(peers[0], Book, "short", space: null)));

        World.Advance(3 * Minute);
        Store(peers[0], Book, "short", space: null);
        World.Advance(Minute);
        Assert.Equal("short", Read(peers[1], document.Name));
    }

    [Fact]
    public void A_document_is_replaced_by_one_of_its_size_in_a_full_store()
    {
        SimulatedPeer peer = Members(1)[0];
        Store(peer, Book, new string('a', 3_500_000));
        Store(peer, "other", new string('a', 3_500_000));
        Assert.Equal(MeshErrors.StoreFull, Refused(() => Store(peer, "third", new string('a', 3_500_000))));

        Store(peer, Book, new string('b', 3_500_000));
        Store(peer, Book, new string('c', 3_000_000));

        Assert.Equal(3_000_000, Read(peer, Book)!.Length);
    }

    private static string Text(char letter) => new(letter, 300_000);
}
