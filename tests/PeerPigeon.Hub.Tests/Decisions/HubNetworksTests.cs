using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Tests;

public sealed class HubNetworksTests
{
    private static readonly MonotonicTime Now = MonotonicTime.Start;

    private readonly List<string> _notified = [];
    private readonly HubSession _session = new(NoSocket.Instance, unhandledLimit: 1) { Peer = PeerId.Parse(HubClient.Name(1)) };
    private readonly HubNetworks _networks;

    public HubNetworksTests()
    {
        _session.Attach(new Recorder("session", _notified));
        HubSettings settings = HubSettings.Default with { Limits = HubSettings.Default.Limits with { Networks = 1 } };
        _networks = new HubNetworks(settings, new HubCounters(), new Recorder("counts", _notified), name => new Recorder(name.Value, _notified));
    }

    [Fact]
    public void Network_actor_stops_after_the_last_leave_and_restarts_with_the_next_join()
    {
        Assert.True(Enter("den"));
        _networks.Leave(_session.Peer, goodbye: null, Now);
        _networks.Leave(_session.Peer, goodbye: null, Now);
        Assert.True(Enter("den"));
        Assert.Equal(
            ["counts: Placed", "den: Join", "counts: Gone", "den: Leave", "den: PoisonPill", "counts: Placed", "den: Join"], _notified);
    }

    [Fact]
    public void Repeated_announce_is_forwarded_without_a_move()
    {
        Enter("den");
        Assert.False(Enter("den"));
        Assert.Equal(["counts: Placed", "den: Join", "counts: Placed", "den: Join"], _notified);
        Assert.Equal(1, Assert.Single(_networks.Listed).Active);
    }

    [Fact]
    public void Session_stays_in_its_network_when_a_limit_refuses_the_move()
    {
        Enter("den");
        Assert.False(Enter("attic"));
        Assert.Equal("session: EntryRefused", _notified[^1]);
        Assert.Equal("den", _networks.VisibleOf(_session.Peer)?.Value);
    }

    private bool Enter(string network) => _networks.Enter(
        _session,
        new Announcement(NetworkName.Parse(network), Home: null, Unlisted: false, IsHub: false, IsNative: true, WantsCounts: false, default),
        Now, DateTimeOffset.UnixEpoch);

    /// <summary>Records the messages that it receives, in a list shared with other recorders.</summary>
    private sealed class Recorder(string name, List<string> told) : MinimalActorRef
    {
        public override ActorPath Path { get; } = new RootActorPath(Address.AllSystems) / name;

        public override IActorRefProvider Provider => throw new NotSupportedException();

        protected override void TellInternal(object message, IActorRef sender) => told.Add($"{name}: {message.GetType().Name}");
    }
}
