using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Core;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Client behaviour when a server loses its session, or when the client's directory holds an outdated incarnation of the server.</summary>
public sealed class SessionRecoveryTests : MessagingSpec
{
    private readonly TestPeer _office, _edge;

    public SessionRecoveryTests() : base("akka.loglevel = OFF") => (_office, _edge) = (Add("office"), Add("edge-1"));

    [Fact]
    public void Request_succeeds_after_the_messaging_actor_of_the_server_has_restarted()
    {
        Serve(_edge);
        Ask(_office, _edge.Id);

        new FaultInjector(World.System).Fail($"/user/pigeon/{_edge.Id}/messaging");
        Pass(1);

        Assert.Equal("edge-1", Ask(_office, _edge.Id));
    }

    [Fact]
    public void Hello_that_is_lost_before_the_first_link_is_repeated_at_once()
    {
        Serve(_edge);
        Pass(20);
        LinkTable links = ((PeerPigeonMesh)_office.Mesh).View.Overlay.LinksOf(_office.Mesh.NetworkName);
        ActorSelection messaging = World.System.ActorSelection($"/user/pigeon/{_office.Id}/messaging");
        messaging.Tell(LinkTable.Empty with { Network = links.Network });
        Task<string> request;
        using (World.PartitionOneWay(_office))
        {
            request = BeginAsk(_office, _edge.Id);
            Pass(0.1);
        }

        messaging.Tell(links);

        Assert.InRange(SecondsOf(() => World.Run(() => request)), 0, 0.3);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(20)]        // longer than publications are kept for replay
    public void Stale_announcement_neither_repeats_nor_loses_publications(int seconds)
    {
        List<TopicMessage<int>> received = Subscribe<int>(_edge, "news");
        Pass(20);
        Publish(_office, "news", 1);
        Pass(1);

        ShowRun(isStale: true);
        Publish(_office, "news", 2);
        Pass(seconds);
        Publish(_office, "news", 3);
        ShowRun(isStale: false);
        Pass(5);

        Assert.Equal([1, 2, 3], received.Select(message => message.Value));
    }

    [Fact]
    public void Idempotent_request_does_not_fail_over_to_the_process_that_runs_it()
    {
        List<int> started = Serve(_edge, seconds: 5);
        Pass(20);
        ShowRun(isStale: true);
        Task<string> request = BeginAsk(_office, To.Any, options: new() { Idempotent = true });
        Pass(1);
        Assert.Single(started);

        ShowRun(isStale: false);

        Fails(MeshErrors.OutcomeUnknown, () => World.Run(() => request));
        Assert.Single(started);
    }

    // Gives the office the member list for the previous or the current incarnation of the edge.
    private void ShowRun(bool isStale)
    {
        MembersProtocol.MembersChanged list = ((PeerPigeonMesh)_office.Mesh).View.Overlay.MembersOf(_office.Mesh.NetworkName)!;
        ImmutableArray<MemberFact> stale = [.. list.Members.Select(member => member with { Profile = member.Profile! with { Run = 1 } })];
        World.System.ActorSelection($"/user/pigeon/{_office.Id}/messaging").Tell(isStale ? list with { Members = stale } : list);
        Pass(0.1);
    }
}
