using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Links;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

/// <summary>Which links for sessions a peer opens and accepts, and when.</summary>
public sealed class SessionLinkPolicyTests : IDisposable
{
    private static readonly ImmutableArray<string> Released = [Capabilities.Streams, "fake/1"], Current = [.. Released, Capabilities.SessionLinks];
    private static readonly PeerId Lowest = Id(1), Highest = PeerId.Parse(new string('f', 40));

    private readonly VirtualActors _actors = new("messaging.links = 1000");
    private readonly IActorRef _links;
    private readonly Probe _router, _network;

    public SessionLinkPolicyTests()
    {
        _router = _actors.NewProbe();
        (_links, _network) = _actors.StartBelow(StreamsActor.Props(_actors.Mesh, VirtualActors.Team, _actors.NewProbe().Ref, _router.Ref));
    }

    private List<FakeAttempt> Attempts => _actors.Links.Attempts;

    private int OpenLinks => _router.All<OnDemandProtocol.LinksChanged>() is [.., var last] ? last.Links.Count : 0;

    public void Dispose() => _actors.Dispose();

    [Fact]
    public void Links_open_a_few_at_a_time_up_to_the_limit()
    {
        PeerId[] members = [.. Enumerable.Range(1, 1010).Select(Id)];
        Announce(Current, members);
        Array.ForEach(members, member => Want(member));

        for (var opened = 0; opened < Attempts.Count; Pass(0.1))
        {
            Assert.InRange(Attempts.Count - opened, 1, 8);
            while (opened < Attempts.Count)
                Attempts[opened++].Open(isSealed: true);
        }

        Assert.Equal((1000, 1000), (Attempts.Count, OpenLinks));
    }

    [Fact]
    public void Offers_beyond_the_limit_are_refused_and_displace_no_link()
    {
        PeerId[] members = [.. Enumerable.Range(1, 1010).Select(Id)];
        Announce(Current, members);
        foreach (PeerId member in members)
        {
            int before = Attempts.Count;
            Offer(member);
            if (Attempts.Count > before)
                Attempts[^1].Open(isSealed: true);
        }

        Assert.Equal((1000, 1000), (Attempts.Count, OpenLinks));
        Assert.Equal(10, Refusals("messaging.links"));
    }

    [Fact]
    public void Burst_of_offers_starts_only_a_few_handshakes()
    {
        PeerId[] members = [.. Enumerable.Range(1, 50).Select(Id)];
        Announce(Current, members);
        Array.ForEach(members, Offer);

        Assert.Equal((16, 34), (Attempts.Count, Refusals("at once")));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Of_two_simultaneous_offers_the_one_from_the_lower_id_is_kept(bool isOtherLower)
    {
        PeerId other = isOtherLower ? Lowest : Highest;
        Announce(Current, other);
        Want(other);
        Offer(other);

        Assert.Equal(!isOtherLower, Assert.Single(Attempts, attempt => !attempt.IsDisposed).IsOffer);
    }

    [Fact]
    public void Link_that_keeps_closing_is_reopened_with_backoff()
    {
        Announce(Current, Lowest);
        for (var second = 0; second < 600; second++, Pass(1))
        {
            int before = Attempts.Count;
            Want(Lowest);
            if (Attempts.Count > before)
                Break(Attempts[^1].Open(isSealed: true));
        }

        Assert.InRange(Attempts.Count, 7, 8);
    }

    [Fact]
    public void Member_of_version_0_3_gets_a_link_only_for_a_tunnel_and_in_its_own_format()
    {
        Announce(Released, Lowest);
        Want(Lowest);
        Assert.Empty(Attempts);

        Want(Lowest, hasTunnel: true);
        Assert.Single(Attempts).Observer.OnEmit(SignalKind.Offer, FakeTransport.Offer);
        Pass(0);
        Assert.StartsWith("""{"streamLink":"opener",""", _network.Only<OnDemandProtocol.Signal>().Data.ToString(), StringComparison.Ordinal);
    }

    private static PeerId Id(int number) => PeerId.Parse($"{number:x40}");

    private void Announce(ImmutableArray<string> capabilities, params PeerId[] members) => _actors.Tell(_links, new MembersProtocol.MembersChanged(
        [.. members.Select(id => new MemberFact(id, default, capabilities, null, IsSuspected: false, IsProven: true, 1))], members.Length));

    private void Want(PeerId member, bool hasTunnel = false) => _actors.Tell(_links, new OnDemandProtocol.LinkWanted(member, hasTunnel));

    private void Offer(PeerId member) =>
        _actors.Tell(_links, new OnDemandProtocol.Signal(member, SignalKind.Offer, StreamLinkSignals.Wrap(FakeTransport.Offer, LinkUse.Sessions)));

    private void Break(FakeLink link)
    {
        Pass(0);
        link.Break("no path");
    }

    private int Refusals(string reason) =>
        _network.All<OnDemandProtocol.Signal>().Count(signal => signal.Data.ToString().Contains(reason, StringComparison.Ordinal));

    private void Pass(double seconds) => _actors.Time.Advance(TimeSpan.FromSeconds(seconds));
}
