using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests.Isolation;

/// <summary>Peers whose home is "global", beside visitors that have only fallen back to it.</summary>
public sealed class VisitorTests : MessagingSpec
{
    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 1)]
    [InlineData(true, 8)]
    public void Read_does_not_wait_for_visitors(bool areOlder, int count)
    {
        AddVisitors(count, areOlder);
        TestPeer resident = Add("resident", "global", isOlder: false);
        Pass(1);

        Assert.InRange(SecondsOf(() => Assert.Null(World.Run(() => resident.Mesh.Storage.GetAsync("settings")))), 0, 5);
        Assert.Equal(CatchUpState.Alone, resident.Mesh.Storage.CatchUp);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Residents_find_each_other_among_visitors_for_documents_and_custody(bool areOlder)
    {
        AddVisitors(6, areOlder);
        TestPeer keeper = Add("keeper", "global", areOlder), addressee = Add("addressee", "global", areOlder);
        World.Run(() => keeper.Mesh.Storage.StoreAsync("settings", 1, new() { Space = DocumentSpace.Shared }));
        Pass(30);
        TestPeer sender = Add("sender", "global", isOlder: false);

        Assert.Equal(CatchUpState.Compared, World.Run(() => sender.Mesh.Storage.WaitUntilCaughtUpAsync(TimeSpan.FromSeconds(10))));
        Assert.NotNull(World.Run(() => sender.Mesh.Storage.GetAsync("settings")));
        Pass(10);
        addressee.Leave();
        World.Run(() => sender.Mesh.EnqueueAsync(To.Name("addressee"), "work", 1, TimeSpan.FromHours(1)));
        Pass(5);
        Assert.Equal(1, keeper.State!.Disk.QueueBodies);
    }

    private void AddVisitors(int count, bool areOlder)
    {
        TestPeer[] visitors = [.. Enumerable.Range(0, count).Select(i => Add("visitor", $"elsewhere-{i}", areOlder))];
        Pass(60);
        Assert.All(visitors, visitor => Assert.True(visitor.Mesh.IsUsingGlobalFallback));
    }

    // A stand-in declares the same capabilities in every network, as 0.4.0 does.
    private TestPeer Add(string name, string network, bool isOlder)
    {
        TestPeer peer = World.AddPeer(mesh => (mesh.NetworkName, mesh.Name, mesh.StatePath) = (network, name, name));
        peer.Crash();
        peer.StandIn = isOlder ? new((_, _) => null, Lacks: []) : null;
        peer.Start();
        return peer;
    }
}
