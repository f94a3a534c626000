using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>A member restarts with an earlier clock, as after a power cut with a dead clock battery.</summary>
public sealed class ClockSetBackTests : MessagingSpec
{
    [Theory]
    [InlineData(NodeType.Leaf, 48)]
    [InlineData(NodeType.Leaf, 1)]
    [InlineData(NodeType.Member, 48)]
    [InlineData(NodeType.Member, 1)]
    public void Its_frames_are_not_taken_for_replays(NodeType type, int hours)
    {
        TestPeer office = Add("office", mesh => mesh.NodeType = NodeType.Server), edge = Add("edge", mesh => mesh.NodeType = type);
        Add("other");
        var received = 0;
        office.Mesh.MessageReceived += (_, _) => received++;
        Pass(3 * 3600);
        World.Run(() => edge.Mesh.SendMessageAsync("before"));
        Pass(1);
        edge.Crash(isNoticed: false);

        // Ids are evicted only when other frames arrive.
        for (var i = 0; i < 3; i++)
        {
            Pass(310);
            World.Run(() => office.Mesh.SendMessageAsync("meanwhile"));
        }

        edge.ClockOffset = TimeSpan.FromHours(-hours);
        edge.Start();
        Serve(edge);
        Pass(30);
        received = 0;
        World.Run(() => edge.Mesh.SendMessageAsync("after"));
        Pass(1);

        Assert.Equal((1, "edge"), (received, Ask(office, To.Name("edge"))));
    }

    [Theory, InlineData(NodeType.Leaf), InlineData(NodeType.Member)]
    public void Its_new_encryption_key_replaces_the_one_that_its_backup_lacks(NodeType type)
    {
        TestPeer office = Add("office", mesh => mesh.NodeType = NodeType.Server);
        TestPeer edge = Add("edge", mesh => (mesh.NodeType, mesh.StatePath) = (type, "state"));
        Action restore = edge.BackUp();
        Pass(60);
        restore();
        edge.ClockOffset = TimeSpan.FromDays(-2);
        edge.Start();
        Serve(edge);
        Pass(600);

        Assert.Equal("edge", Ask(office, To.Name("edge")));
    }
}
