using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests.Documents;

public sealed class WatchEndTests : MessagingSpec
{
    [Fact]
    public void Watch_that_is_still_waiting_for_the_state_ends_without_an_error_when_the_mesh_stops()
    {
        TestPeer office = Add("office");
        using IDisposable partition = World.Links.Partition([office.Id]);
        Pass(1);
        TestPeer edge = Add("edge");
        Task documents = World.Begin(async () => await edge.Mesh.Storage.WatchAsync().ToListAsync());
        Task counter = World.Begin(async () => await edge.Mesh.Storage.Counter("visits").WatchAsync().ToListAsync());
        Pass(1);
        Assert.Equal((CatchUpState.Pending, false), (edge.Mesh.Storage.CatchUp, documents.IsCompleted));

        edge.Crash();

        World.Run(() => Task.WhenAll(documents, counter));
    }
}
