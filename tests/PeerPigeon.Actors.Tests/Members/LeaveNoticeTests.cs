using PeerPigeon.Protocol;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.Tests.MembersBench;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

/// <summary>A leave notice has to reach the peers that joined after it was flooded.</summary>
public sealed class LeaveNoticeTests : IDisposable
{
    private readonly MembersBench _bench = new();
    private readonly PeerId _via = Peer(1), _neighbour = Peer(2);
    private readonly EcdsaPeerKey _leaver;
    private readonly GossipFrame _notice;

    public LeaveNoticeTests()
    {
        _leaver = _bench.Key();
        _notice = _bench.Frame(_leaver, new MemberNotice.Gone(1000, 4));
        _bench.Receive(_leaver, Alive(1000, 2), _via);
    }

    public void Dispose() => _bench.Dispose();

    [Fact]
    public void Leave_notice_is_handed_only_to_new_neighbours()
    {
        Probe old = _bench.Link(Peer(3));
        _bench.Advance(60);
        Probe young = _bench.Link(_neighbour);

        _bench.Receive(_notice, _via);

        Assert.Equal((0, 1), (CountNotices(old), CountNotices(young)));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Overtaken_announcement_is_followed_by_the_leave_notice_once(bool isLinkedBefore)
    {
        _bench.Receive(_notice, _via);
        Probe? link = isLinkedBefore ? _bench.Link(_neighbour) : null;

        _bench.Receive(_leaver, Alive(1000, 3), _via);
        _bench.Receive(_leaver, Alive(1000, 3), _via);

        Assert.Equal(1, CountNotices(link ?? _bench.Link(_neighbour)));
    }

    [Theory]
    [InlineData(1000, 1, 0)]
    [InlineData(999, 0, 1)]      // it may have restarted with an earlier clock
    [InlineData(1001, 0, 0)]
    public void Neighbour_that_lists_a_stopped_run_gets_its_leave_notice_instead_of_a_suspicion(long incarnation, int notices, int suspicions)
    {
        _bench.Receive(_notice, _via);
        Probe link = _bench.Link(_neighbour);

        _bench.Tell(new MembersProtocol.Told(_neighbour, new LinkControl.KnownMembers([new(_leaver.Id, incarnation, 3)], [])));

        Assert.Equal((notices, suspicions), (CountNotices(link), _bench.SentNotices.OfType<MemberNotice.Suspect>().Count()));
    }

    [Theory]
    [InlineData(3, 3)]
    [InlineData(3, 4)]
    [InlineData(36, 1)]
    public void Rolling_deployment_leaves_no_stopped_replica_suspected_or_listed(int callers, ulong seed)
    {
        using TestWorld world = new(seed);
        var started = 0;
        TestPeer caller = AddPeer("c-0");
        for (var i = 1; i < callers; i++)
            AddPeer($"c-{i}");
        TestPeer[] replicas = [AddReplica(), AddReplica(), AddReplica()];
        HashSet<PeerId> stopped = [];
        List<Task> requests = [];
        world.Advance(TimeSpan.FromSeconds(30));
        Watch(milliseconds: 1000);

        foreach (TestPeer replica in replicas)
        {
            replica.Leave();
            stopped.Add(replica.Id);
            Watch(milliseconds: 200);
            AddReplica();
            Watch(milliseconds: 200);
        }

        Watch(milliseconds: 6000);
        Assert.Empty(StillListed());
        world.Run(() => Task.WhenAll(requests));

        TestPeer AddPeer(string name) => world.AddPeer(mesh => (mesh.NetworkName, mesh.AllowGlobalFallback, mesh.Name) = ("fleet", false, name));

        TestPeer AddReplica()
        {
            TestPeer peer = AddPeer($"r-{started++}");
            peer.Mesh.Handle<int, int>("work", (number, _) => Task.FromResult(number));
            return peer;
        }

        IEnumerable<MeshMember> StillListed() => world.Peers.Where(peer => peer.IsRunning)
            .SelectMany(peer => peer.Mesh.GetMembers().Members).Where(member => stopped.Contains(member.PeerId));

        void Watch(int milliseconds)
        {
            for (var passed = 0; passed < milliseconds; passed += 50)
            {
                requests.Add(world.Runtime.Begin(() => caller.Mesh.AskAsync<int>(To.Any, "work", 1, CallOptions.Default)));
                world.Advance(TimeSpan.FromMilliseconds(50));
                Assert.DoesNotContain(StillListed(), member => member.IsSuspected);
            }
        }
    }

    private int CountNotices(Probe link) => link.All<RemotePeerProtocol.Say>().Select(say => say.Control).OfType<LinkControl.Announcements>()
        .SelectMany(batch => batch.Handed).Count(handed => handed.Frame == _notice.ToJson());
}
