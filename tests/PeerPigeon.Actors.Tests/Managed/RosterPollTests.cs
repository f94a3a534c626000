using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

public sealed class RosterPollTests : ManagedSpec
{
    [Fact]
    public void Admin_sees_who_lacks_the_latest_roster()
    {
        TestPeer away = Admit("away"), stolen = Admit("stolen");
        Admit("present");
        away.Leave();
        Remove(stolen);
        Pass(1);

        Assert.Equal(["away"], Unconfirmed(BeginPoll()));
    }

    [Fact]
    public void Poll_includes_a_neighbour_that_has_not_announced_itself_yet()
    {
        TestPeer shop = Redeem(Invite("shop"));
        while (Office.Mesh.GetPeers().All(link => link.PeerId != shop.Id))
            Pass(0.01);
        Assert.Empty(Office.Mesh.GetMembers().Members);

        Assert.Empty(Unconfirmed(BeginPoll()));
    }

    [Fact]
    public void Poll_includes_a_member_that_returns_while_it_runs()
    {
        TestPeer shop = Admit("shop");
        Admit("silent").Crash(isNoticed: false);
        shop.Leave();
        Invite("next");
        Task<MeshRoster.Snapshot> poll = BeginPoll();

        shop.Start();

        Assert.Equal(["silent"], Unconfirmed(poll));
    }

    [Fact]
    public void Poll_that_starts_during_another_one_asks_about_the_latest_change()
    {
        Admit("present");
        Admit("silent").Crash(isNoticed: false);
        Invite("first");
        Task<MeshRoster.Snapshot> earlier = BeginPoll();
        Pass(2.5);

        Invite("second");
        Task<MeshRoster.Snapshot> later = BeginPoll();

        Assert.Equal(["silent"], Unconfirmed(later));
        Assert.Equal(["silent"], Unconfirmed(earlier));
    }

    [Fact]
    public void Poll_of_a_silent_member_ends_after_three_seconds()
    {
        TestPeer silent = Admit("silent");
        Pass(60);
        silent.Crash(isNoticed: false);
        Task<MeshRoster.Snapshot> poll = BeginPoll();
        Pass(3.01);
        Assert.True(poll.IsCompletedSuccessfully);
        Assert.Equal(["silent"], Unconfirmed(poll));
    }

    private Task<MeshRoster.Snapshot> BeginPoll() => World.Runtime.Begin(() => Office.Mesh.Roster.PollAsync());

    private IEnumerable<string> Unconfirmed(Task<MeshRoster.Snapshot> poll) =>
        World.Run(() => poll).Members.Where(member => member.HasLatestRoster != true).Select(member => member.Name);
}
