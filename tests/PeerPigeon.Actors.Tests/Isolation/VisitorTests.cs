using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests.Isolation;

/// <summary>Peers whose home is "global", beside visitors that have only fallen back to it.</summary>
public sealed class VisitorTests : MessagingSpec
{
    [Theory]
    [InlineData(1)]
    [InlineData(8)]
    public void Read_does_not_wait_for_visitors(int count)
    {
        AddVisitors(count);
        TestPeer resident = AddIn("global", "resident");
        Pass(1);

        Assert.InRange(SecondsOf(() => Assert.Null(World.Run(() => resident.Mesh.Storage.GetAsync("settings")))), 0, 5);
        Assert.Equal(CatchUpState.Alone, resident.Mesh.Storage.CatchUp);
    }

    [Fact]
    public void Residents_find_each_other_among_visitors_for_documents_and_custody()
    {
        AddVisitors(6);
        TestPeer keeper = AddIn("global", "keeper"), addressee = AddIn("global", "addressee");
        World.Run(() => keeper.Mesh.Storage.StoreAsync("settings", 1, new() { Space = DocumentSpace.Shared }));
        Pass(30);
        TestPeer sender = AddIn("global", "sender");

        Assert.Equal(CatchUpState.Compared, World.Run(() => sender.Mesh.Storage.WaitUntilCaughtUpAsync(TimeSpan.FromSeconds(10))));
        Assert.NotNull(World.Run(() => sender.Mesh.Storage.GetAsync("settings")));
        Pass(10);
        addressee.Leave();
        World.Run(() => sender.Mesh.EnqueueAsync(To.Name("addressee"), "work", 1, TimeSpan.FromHours(1)));
        Pass(5);
        Assert.Equal(1, keeper.State!.Disk.QueueBodies);
    }

    private void AddVisitors(int count)
    {
        TestPeer[] visitors = [.. Enumerable.Range(0, count).Select(i => AddIn($"elsewhere-{i}", "visitor"))];
        Pass(60);
        Assert.All(visitors, visitor => Assert.True(visitor.Mesh.IsUsingGlobalFallback));
    }

    private TestPeer AddIn(string network, string name) => Add(name, mesh =>
    {
        mesh.NetworkName = network;
        mesh.AllowGlobalFallback = true;
        mesh.StatePath = name;
    });
}
