using PeerPigeon.Protocol;
using PeerPigeon.Simulation;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>Members with small storage limits.</summary>
public sealed class DocumentBoundsTests : DocumentBench
{
    public DocumentBoundsTests() : base("peerpigeon.storage.bytes = 1 MiB")
    {
    }

    [Fact]
    public void Incomplete_documents_use_bounded_storage()
    {
        SimulatedPeer[] peers = Members(2);
        peers[0].Crash();
        for (var i = 0; i < 100; i++)
        {
            DocumentEntry entry = DocumentEntry.Create(
                DhtKey.Plain(NetworkName.Parse("family"), $"f{i}"), RawJson.FromString(new string('x', 60_000)), peers[0].Id,
                World.Now.ToUnixTimeMilliseconds(), parts: 1);
            peers[0].Disk.Plant($"family:f{i}", new(entry, RecordProof.Unsigned));
        }

        peers[0].Join();
        World.Advance(10 * Minute);

        Assert.InRange(Names(peers[1]).Length, 1, (1 << 20) / 60_000);
    }
}
