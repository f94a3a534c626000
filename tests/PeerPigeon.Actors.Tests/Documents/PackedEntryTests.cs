using PeerPigeon.Simulation;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>Encrypted documents that are compressed for their transfer.</summary>
public sealed class PackedEntryTests() : BucketBench("peerpigeon.messaging.compression = on")
{
    [Fact]
    public void Member_without_the_newest_key_stores_the_original_and_reads_it_when_it_has_the_key()
    {
        Key = NetworkKey.Create(new Random(1));
        SimulatedPeer[] peers = Members(2, Key);
        (SimulatedPeer office, SimulatedPeer shop) = (peers[0], peers[1]);
        NetworkKey rotated = Key.Rotate(World.Now, new Random(2));
        string prices = string.Join(',', Enumerable.Range(0, 5000));
        office.SetNetworkKey(rotated);
        Restart(office);
        World.Advance(Minute);

        Put(office, "default", "prices", prices);
        World.Advance(2 * Minute);
        MeshException unreadable = Assert.Throws<MeshException>(() => Get(shop, "default", "prices"));
        Assert.Contains("key that this peer does not have", unreadable.Message, StringComparison.Ordinal);
        office.Crash();
        shop.SetNetworkKey(rotated);
        RestartOffline(shop);

        Assert.Equal(prices, Get(shop, "default", "prices"));
    }
}
