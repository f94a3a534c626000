using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Members;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Actors.Sessions;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>The shared state of one network's topics and requests: its identity, its sessions and one timer.</summary>
/// <remarks>
/// An <i>endpoint</i> is a subscription, a request handler or a listener for byte streams. Each member announces its endpoints in a
/// <i>profile</i>, and the <i>directory</i> selects the receivers by those. Publications and requests travel in a session with each receiver,
/// in order and at most once. Nothing is stored: a publication that a subscription cannot get is counted as missed.
/// </remarks>
internal sealed class NetworkContext(
    MessagingContext context, EndpointRegistry endpoints, ProfileProtocol.NetworkStarted network, SessionTable sessions, IActorClock clock)
{
    // A tick visits every member and request, so deadlines that are close together share one.
    private static readonly TimeSpan Resolution = TimeSpan.FromMilliseconds(10);

    /// <summary>The <see cref="UnreadMessage.PassOn"/> commands that have not reached the actor yet. A flush waits for them.</summary>
    internal int QueuedPassOns;

    private MonotonicTime _armedFor = MonotonicTime.MaxValue;
    private volatile bool _isStopped;

    /// <summary>Raised at the earliest time given to <see cref="WakeAt"/>. Each component then registers its remaining deadlines again.</summary>
    public event Action? Tick;

    /// <summary>Raised for a profile that a member has sent in a session.</summary>
    public event Action<PeerId, MemberProfile>? ProfileReceived;

    public MessagingContext Context => context;

    public SessionTable Sessions => sessions;

    public NetworkName Name => network.Network;

    /// <summary>Whether this is the global network, entered as a fallback.</summary>
    public bool IsFallback => network.IsFallback;

    /// <summary>Carries the outcomes of handlers and subscriptions to the actor.</summary>
    public CommandQueue Outcomes { get; } = new(queue => sessions.Transport.Actor.Tell(queue, ActorRefs.NoSender));

    public PeerId Self => context.Mesh.Self;

    /// <summary>The name that this peer uses in the network, or null.</summary>
    public string? OwnName => sessions.Transport.OwnName;

    /// <summary>Null unless the network is managed.</summary>
    public RosterAccess? Access => sessions.Transport.Managed?.Access;

    public MonotonicTime Now => context.Now;

    public LinkTable Links => sessions.Transport.Links;

    /// <summary>The <see cref="MemberProfile.Run"/> of this process.</summary>
    public long Run => endpoints.GetRun(sessions.Transport.Random);

    /// <summary>This peer's latest profile; null while it has nothing to announce.</summary>
    public MemberProfile? Profile { get; private set; }

    public PublicationJournal Journal => field ??= endpoints.JournalOf(Name, sessions.Transport.Random);

    public GroupProofs Proofs => field ??= new(this);

    /// <summary>The memory of all <see cref="ExactInterests"/>.</summary>
    public long InterestBytes { get; set; }

    /// <summary>The bytes that wait in all queues with <see cref="GroupQueue.IsExact"/>.</summary>
    public long ExactGroupBytes { get; set; }

    public bool IsStopped => _isStopped;

    /// <inheritdoc cref="SessionTable.IsLeaving" />
    public bool IsLeaving
    {
        get => sessions.IsLeaving;
        set => sessions.IsLeaving = value;
    }

    /// <summary>Whether the host is stopping without a link. Calls that could only wait for one fail, so that they do not delay the stop.</summary>
    public bool IsStranded => endpoints.IsStopping && Links.Count == 0 && sessions.Transport.OnDemandLinks.IsEmpty;

    public bool Allows(PeerId member, Permission permission, string topic) => Access?.Allows(member, permission, topic) != false;

    /// <summary>Orders members that are otherwise equal differently at each peer, so that peers do not all choose the same one first.</summary>
    public int TieBreaker(PeerId member) => member.GetHashCode() ^ Self.GetHashCode();

    public void WakeAt(MonotonicTime? deadline)
    {
        if (deadline is not { } time || time >= _armedFor)
            return;
        _armedFor = time;
        clock.Once(this, TimeSpan.FromTicks(Math.Max((time - Now).Ticks, Resolution.Ticks)), OnTimer);
    }

    /// <summary>Returns whether a deadline has passed, and otherwise schedules a tick for it.</summary>
    public bool IsDue(MonotonicTime deadline)
    {
        if (deadline <= Now)
            return true;
        WakeAt(deadline);
        return false;
    }

    public void OnProfile(PeerId member, MemberProfile profile) => ProfileReceived?.Invoke(member, profile);

    public void Announce(MemberProfile profile)
    {
        Profile = profile;
        network.Members.Tell(new ProfileProtocol.SetProfile(profile));
    }

    /// <summary>Makes a leaf learn these members.</summary>
    public void Need(MemberSelector members) => network.Members.Tell(new MembersProtocol.Need(members));

    /// <summary>Makes this peer link with these members, because no server carries its traffic.</summary>
    public void Want(MemberSelector members) => network.Owner.Tell(new NetworkProtocol.MembersWanted(members));

    public void Stop()
    {
        Tick = null;
        _armedFor = MonotonicTime.MinValue;
        _isStopped = true;
    }

    private void OnTimer()
    {
        _armedFor = MonotonicTime.MaxValue;
        Tick?.Invoke();
    }
}
