using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Members with state that an operator forgets, or that expire.</summary>
public sealed class ForgottenMemberTests() : FormerMemberSpec("peerpigeon.storage.forget-absent-after = 1 hour")
{
    [Theory, InlineData(true), InlineData(false)]
    public void Forgotten_member_keeps_its_messages_and_belongs_again_when_it_returns(bool byName)
    {
        StopEdge();
        Enqueue(1);

        Assert.Equal([Edge.Id], Forget(byName ? To.Name("edge") : Edge.Id));
        Restart(Office);
        Pass(30);
        Enqueue(2);
        Enqueue(3, to: Edge.Id);
        AssertForgotten(Edge);

        Edge.Start();
        List<int> received = Serve(Edge);
        Pass(60);
        Assert.Equal([1, 2, 3], received);
        StopEdge();
        AssertRemembered(Edge);
    }

    [Fact]
    public void Forgotten_name_stays_pinned()
    {
        StopEdge();
        Forget(To.Name("edge"));
        AddWithDisk("edge");
        Pass(30);

        Fails(MeshErrors.NameChanged, () => Enqueue(1));
    }

    [Fact]
    public void Tag_does_not_silently_skip_a_member_that_has_just_failed()
    {
        Edge.Crash();
        World.WaitUntil(() => Office.Mesh.GetMemberTable().Any(member => !member.IsOnline));
        Fails(MeshErrors.Conflict, () => Forget(To.Tag("role", "edge")));

        Pass(60);
        Assert.Equal([Edge.Id], Forget(To.Tag("role", "edge")));
    }

    [Fact]
    public void Only_absent_members_are_forgotten()
    {
        TestPeer running = AddWithDisk("edge-2");
        Pass(30);
        StopEdge();

        Fails(MeshErrors.Conflict, () => Forget(running.Id));
        Fails(MeshErrors.BadName, () => Forget(default));
        Assert.Equal([Edge.Id], Forget(To.Tag("role", "edge")));
        Assert.Empty(Forget(To.Name("edge")));
    }

    [Fact]
    public void Full_disk_is_reported_and_the_call_can_be_repeated()
    {
        StopEdge();
        Office.IsDiskFull = true;
        Fails(MeshErrors.StoreFull, () => Forget(Edge.Id));
        Office.IsDiskFull = false;
        Pass(60);

        Assert.Equal([Edge.Id], Forget(Edge.Id));
        Restart(Office);
        Pass(30);

        AssertForgotten(Edge);
    }

    [Fact]
    public void Expiry_continues_after_a_restart_of_the_sender()
    {
        Edge.Leave();
        Pass(3000);
        AssertRemembered(Edge);

        Restart(Office);
        Pass(1500);

        AssertForgotten(Edge);
        AssertRemembered(Carrier);
    }

    [Fact]
    public void Return_restarts_the_expiry()
    {
        Edge.Leave();
        Pass(3000);
        Edge.Start();
        Pass(30);
        Edge.Leave();
        Pass(3000);

        AssertRemembered(Edge);
    }

    [Fact]
    public void Wrong_clock_and_time_offline_do_not_count()
    {
        StopEdge();
        Office.ClockOffset = TimeSpan.FromDays(400);
        Pass(600);
        Restart(Office);
        Pass(600);
        World.Run(() => Office.Mesh.DisconnectAsync());
        Pass(7200);

        Assert.Contains(Edge.Id, Addressees());
    }

    private void StopEdge()
    {
        Edge.Leave();
        Pass(30);
    }
}
