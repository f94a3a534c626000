using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>A member restarts with an earlier clock, as after a power cut with a dead clock battery.</summary>
[Trait("Tier", "Commit")]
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

    // The delays cover the time between the opening of a link and the first announcement on it.
    [Theory, InlineData(NodeType.Leaf), InlineData(NodeType.Member)]
    public void It_is_listed_by_a_peer_that_has_only_the_leave_notice_of_its_former_run(NodeType type)
    {
        TestPeer[] offices = [AddStored("office-1", NodeType.Server), AddStored("office-2", NodeType.Server)];
        TestPeer edge = AddStored("edge", type);
        for (var step = 0; step < 10; step++)
        {
            Restart(TimeSpan.FromDays(2000));
            Array.ForEach(offices, office => office.Crash());
            Pass(2);
            Array.ForEach(offices, office => office.Start());
            while (edge.Mesh.GetPeers().Count < offices.Length)
                Pass(0.002);
            Pass(step * 0.05);

            Restart(TimeSpan.Zero);

            Assert.All(offices, office => Assert.Contains(office.Mesh.GetMembers().Members, member => member.Name == "edge"));
        }

        TestPeer AddStored(string name, NodeType nodeType) => Add(name, mesh => (mesh.NodeType, mesh.StatePath) = (nodeType, name));

        void Restart(TimeSpan clockOffset)
        {
            edge.Leave();
            Pass(0.1);
            edge.ClockOffset = clockOffset;
            edge.Start();
            Pass(30);
        }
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
