using PeerPigeon.Actors.Documents;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

public sealed class PublishedCountsTests : MessagingSpec
{
    [Fact]
    public void Counts_are_published_after_a_write_or_its_replication_but_not_after_a_read()
    {
        const int Marker = -1;
        TestPeer peer = Add("first");
        Pass(15);
        DocumentsView view = ((PeerPigeonMesh)peer.Mesh).View.Documents;
        view.Publish(store => store with { OnlyInMemory = Marker });

        World.Run(() => peer.Mesh.Storage.GetUsageAsync());
        Pass(1);
        Assert.Equal(Marker, view.Snapshot.OnlyInMemory);

        World.Run(() => peer.Mesh.Storage.StoreAsync("note", 1, new StoreOptions { Space = DocumentSpace.Shared }));
        Assert.Equal(1, view.Snapshot.OnlyInMemory);

        Add("second");
        World.WaitUntil(() => view.Snapshot.OnlyInMemory == 0);
    }
}
