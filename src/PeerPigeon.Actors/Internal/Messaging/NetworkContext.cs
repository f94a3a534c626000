using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>What the topics and requests of one network share: its identity, its sessions and one timer.</summary>
internal sealed class NetworkContext(MessagingContext context, MessagingProtocol.NetworkStarted network, SessionTable sessions, IActorClock clock)
{
    // A tick visits every member and request, so deadlines that are close together share one.
    private static readonly TimeSpan Resolution = TimeSpan.FromMilliseconds(10);

    private TimeSpan _armedFor = TimeSpan.MaxValue;

    /// <summary>Raised at the earliest time given to <see cref="WakeAt"/>. Each component then registers its remaining deadlines again.</summary>
    public event Action? Tick;

    public MessagingContext Context => context;

    public SessionTable Sessions => sessions;

    public NetworkName Name => network.Network;

    /// <summary>Whether this is the global network, entered as a fallback.</summary>
    public bool IsFallback => network.IsFallback;

    public IActorRef Actor => sessions.Transport.Actor;

    public PeerId Self => context.Mesh.Self;

    /// <summary>The name that this peer uses in the network, or null.</summary>
    public string? OwnName => sessions.Transport.OwnName;

    public TimeSpan Now => context.Now;

    public Random Random => sessions.Transport.Random.Value;

    public LinkTable Links => sessions.Transport.Links;

    public void WakeAt(TimeSpan? deadline)
    {
        if (deadline is not { } time || time >= _armedFor)
            return;
        _armedFor = time;
        clock.Once(this, TimeSpan.FromTicks(Math.Max((time - Now).Ticks, Resolution.Ticks)), OnTimer);
    }

    /// <summary>Returns whether a deadline has passed, and otherwise schedules a tick for it.</summary>
    public bool IsDue(TimeSpan deadline)
    {
        if (deadline <= Now)
            return true;
        WakeAt(deadline);
        return false;
    }

    public void Announce(MemberProfile profile) => network.Members.Tell(new MessagingProtocol.SetProfile(profile));

    /// <summary>Makes a leaf learn these members.</summary>
    public void Need(MemberSelector members) => network.Members.Tell(new MembersProtocol.Need(members));

    public void Stop() => (Tick, _armedFor) = (null, TimeSpan.MinValue);

    private void OnTimer()
    {
        _armedFor = TimeSpan.MaxValue;
        Tick?.Invoke();
    }
}
