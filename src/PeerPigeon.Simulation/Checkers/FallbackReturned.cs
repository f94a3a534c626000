using PeerPigeon.Actors;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>Checks that a peer in the global network returns in time once its home has a reachable member, but not before the return dwell.</summary>
internal sealed class FallbackReturned(SimulatedWorld world, Findings findings, FallbackRules rules) : Checker(world, findings)
{
    /// <summary>Time for a peer to learn of a member: a push of counts, a reconnect, and a first link.</summary>
    public static readonly TimeSpan Slack = TimeSpan.FromSeconds(30);

    /// <summary>A little more than the longest time for which an unreachable peer is ignored.</summary>
    public static readonly TimeSpan UnreachableMemory = TimeSpan.FromMinutes(5) + TimeSpan.FromSeconds(20);

    private readonly Dictionary<PeerId, State> _states = [];

    /// <summary>Completed fallbacks: the global network became the active one.</summary>
    public long Fallbacks { get; private set; }

    /// <summary>Completed returns.</summary>
    public long Returns { get; private set; }

    public override void Sample(DateTimeOffset now)
    {
        foreach (SimulatedPeer peer in World.Peers)
        {
            State state = Of(peer);
            if (World.HasUnreachableMember(peer))
                state.LastPartitionedAt = now;
            if (peer.Active != NetworkName.Global || peer.Home == NetworkName.Global || !CanReturn(peer))
                state.ReturnableSince = null;
            else
                state.ReturnableSince ??= now;
            if (state.ReturnableSince is not { } since)
                continue;
            TimeSpan most = rules.ReturnDwell + rules.Drain + rules.HubWarmup + Slack;
            if (now - state.LastPartitionedAt < UnreachableMemory + most)
                continue;
            if (!peer.Hub.IsOurs)
                most += (rules.MaxDelay * (1 + FallbackRules.Jitter)) + Slack;
            if (now - since > most)
                Report(
                    $"away {peer.Id} {since}",
                    $"{peer.Id} stays in the global network although a member of '{peer.Home}' has been reachable for {(now - since).TotalSeconds:0} s (phase {peer.Phase})");
        }
    }

    public override void SessionChanged(Participant peer)
    {
        // While the hub connection is down, the state of home is unknown and the dwell is paused.
        if (peer is SimulatedPeer { AnnouncedSince: null } offline)
            Of(offline).WasOffline = true;
        foreach (Participant other in World.MembersOf(peer.Home))
        {
            if (other is SimulatedPeer member)
                UpdatePresence(member);
        }
    }

    public override void LinkOpened(TappedLink link)
    {
        if (link.Owner is SimulatedPeer peer && link.Network == peer.Home)
            UpdatePresence(peer);
    }

    public override void LinkClosed(TappedLink link) => LinkOpened(link);

    public override void StatusChanged(SimulatedPeer peer, MeshStatusChanged change)
    {
        State state = Of(peer);
        NetworkName active = change.Status.NetworkName;
        if (state.Active == active)
            return;
        if (active == NetworkName.Global)
            Fallbacks++;
        else if (change.Status.IsActive && peer is { IsUp: true, AllowsFallback: true })
        {
            Returns++;
            TimeSpan dwell = state.OthersPresentSince is { } since ? Now - since : TimeSpan.Zero;
            // A supervisor that restarts loses its state and starts at home immediately.
            bool isFault = Now - peer.FailedAt < TimeSpan.FromSeconds(1);
            if (dwell < rules.ReturnDwell - TimeSpan.FromMilliseconds(50) && !isFault)
                Report(
                    $"soon {peer.Id}",
                    $"{peer.Id} returned to '{peer.Home}' {dwell.TotalSeconds:0.0} s after another member appeared, before return-dwell {rules.ReturnDwell.TotalSeconds} s");
        }

        state.Active = active;
    }

    // Tracks whether home has any member that the peer might count for its return, including one whose crash the hub has not detected yet.
    private void UpdatePresence(SimulatedPeer peer)
    {
        State state = Of(peer);
        if (HasOtherMember(peer))
        {
            if (state.OthersPresentSince is null || (!state.WasOffline && Now - state.OthersPresentUntil > DepartureLag(peer)))
                state.OthersPresentSince = Now;
            state.WasOffline &= peer.AnnouncedSince is null;
            state.OthersPresentUntil = DateTimeOffset.MaxValue;
        }
        else if (state.OthersPresentUntil == DateTimeOffset.MaxValue)
            state.OthersPresentUntil = Now;
    }

    // A peer that has left still counts until the hub reports it or, on a legacy hub, until its last sighting expires.
    private static TimeSpan DepartureLag(SimulatedPeer peer) => peer.Hub.IsOurs ? CountsTruthful.ReportDelay : FallbackRules.SightingAge + Slack;

    private bool HasOtherMember(SimulatedPeer peer)
    {
        if (peer.HasLink(peer.Home))
            return true;
        foreach (Participant other in World.MembersOf(peer.Home))
        {
            bool hasStaleSession = other is SimulatedPeer { StaleSession: { } stale } && Now <= stale.Until;
            if (other != peer && other.Hub == peer.Hub && (other.AnnouncedSince is not null || hasStaleSession))
                return true;
        }

        return false;
    }

    private bool CanReturn(SimulatedPeer peer)
    {
        if (!peer.IsUp || peer.AnnouncedSince is null)
            return false;
        foreach (Participant other in World.MembersOf(peer.Home))
        {
            bool isAtSameHub = other.IsUp && other.Hub == peer.Hub && other.AnnouncedSince is not null;
            if (other == peer || !isAtSameHub || !World.CanLink(peer, other))
                continue;
            // A legacy hub reports nothing about home to a peer that is away, so the peer only sees members that fall back too.
            if (peer.Hub.IsOurs || other is SimulatedPeer { AllowsFallback: true })
                return true;
        }

        return false;
    }

    private State Of(SimulatedPeer peer)
    {
        if (!_states.TryGetValue(peer.Id, out State? state) || state.Incarnation != peer.Incarnation)
            _states[peer.Id] = state =
                new() { Incarnation = peer.Incarnation, Active = peer.Home, LastPartitionedAt = state?.LastPartitionedAt ?? default };
        return state;
    }

    private sealed class State
    {
        public int Incarnation { get; init; }

        public NetworkName Active { get; set; }

        public DateTimeOffset LastPartitionedAt { get; set; }

        public DateTimeOffset? ReturnableSince { get; set; }

        public DateTimeOffset? OthersPresentSince { get; set; }

        public bool WasOffline { get; set; }

        /// <summary>When the last other member left; the maximum value while one is present.</summary>
        public DateTimeOffset OthersPresentUntil { get; set; }
    }
}
