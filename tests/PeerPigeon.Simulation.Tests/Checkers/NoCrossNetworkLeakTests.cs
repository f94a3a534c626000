using System.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation.Tests;

public sealed class NoCrossNetworkLeakTests : CheckerBench
{
    [Fact]
    public void Networks_side_by_side_leak_nothing()
    {
        SimulatedPeer one = Peer("gaming"), other = Peer("work");
        Peer("gaming");
        Peer("work");
        Context.AdvanceWithTraffic(TimeSpan.FromSeconds(20), [one, other]);

        AssertClean();
    }

    [Fact]
    public void A_frame_of_another_network_on_a_link_is_detected()
    {
        SimulatedPeer one = Peer("gaming"), other = Peer("gaming");

        Arrive(one, other, "gaming", Frame(one, "global"));

        AssertFound(nameof(NoCrossNetworkLeak), "frame of 'global'");
    }

    [Fact]
    public void Link_in_a_network_that_the_receiver_has_not_joined_is_detected()
    {
        SimulatedPeer resident = Peer("global"), home = Peer("gaming");

        Arrive(resident, home, "global", Frame(resident, "global"));

        AssertFound(nameof(NoCrossNetworkLeak), "on a link of 'global'");
    }

    [Fact]
    public void The_name_of_another_network_in_any_byte_is_detected()
    {
        SimulatedPeer one = Peer("gaming"), other = Peer("gaming");

        Arrive(one, other, "gaming", Frame(one, "gaming", "psst, sim.work is up"));
        Arrive(one, other, "gaming", Encoding.UTF8.GetBytes("""{"type":"anything","about":"sim.gaming2"}"""));

        AssertFound(nameof(NoCrossNetworkLeak), "'sim.work' appears");
        AssertFound(nameof(NoCrossNetworkLeak), "'sim.gaming2' appears");
    }

    [Fact]
    public void A_candidate_of_another_network_is_detected()
    {
        SimulatedPeer one = Peer("gaming"), stranger = Peer("work");

        Tell(one, Discovered(stranger, "gaming"));

        AssertFound(nameof(NoCrossNetworkLeak), $"received peer-discovered about {stranger.Id}");
    }

    [Fact]
    public void Counts_of_another_network_are_detected()
    {
        SimulatedPeer one = Peer("gaming");

        Tell(one, SignalMessage.Create(SignalKind.NetworkCounts, new NetworkCountsData(3, 1).ToJson(), fromSystem: true, network: Network("work")));

        AssertFound(nameof(NoCrossNetworkLeak), "received the hub message network-counts for 'sim.work'");
    }

    [Fact]
    public void Announcement_in_the_global_network_by_a_peer_at_home_is_detected()
    {
        SimulatedPeer one = Peer("gaming");

        Tell(one, SignalMessage.Create(SignalKind.Announce, new AnnounceData(one.Id).ToJson(), network: NetworkName.Global), upward: true);

        AssertFound(nameof(NoCrossNetworkLeak), "sent the hub message announce for 'global'");
    }

    [Fact]
    public void Single_id_of_a_strict_peer_in_the_global_network_is_detected()
    {
        SimulatedPeer strict = Peer("vault", strict: true), one = Peer("global"), other = Peer("global");

        Arrive(one, other, "global", Frame(one, "global", $"have you seen {strict.Id}?"));

        AssertFound(nameof(NoCrossNetworkLeak), $"strict peer {strict.Id} appears in the global network");
    }

    [Fact]
    public void A_strict_peer_that_sends_on_a_global_link_is_detected()
    {
        SimulatedPeer strict = Peer("vault", strict: true), resident = Peer("global");

        Send(strict, resident, "global", Frame(strict, "global"));

        AssertFound(nameof(NoCrossNetworkLeak), "sends on a link of the global network");
    }
}
