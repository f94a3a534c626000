using PeerPigeon.Actors;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>
/// Checks that a peer that stays alone in its home network falls back to the global network in time, but not too early, and not while the state of
/// its home is unknown.
/// </summary>
/// <remarks>
/// The bounds use the true state of the world, which a peer learns with a delay. So the lower bound is exact and the upper bound has slack.
/// </remarks>
internal sealed class FallbackEntered(SimulatedWorld world, Findings findings, FallbackRules rules) : Checker(world, findings)
{
    /// <summary>Time for a peer to learn of a loss: detecting dead links and sessions, a reconnect, and two pushes of counts.</summary>
    public static readonly TimeSpan Slack = TimeSpan.FromSeconds(60);

    // Twice the latency of the slowest hub.
    private static readonly TimeSpan HubLag = TimeSpan.FromSeconds(4);

    private readonly Dictionary<PeerId, State> _states = [];

    public override void Sample(DateTimeOffset now)
    {
        foreach (SimulatedPeer peer in World.Peers)
        {
            State state = Of(peer);
            bool hasOthers = HasOtherMemberAtHub(peer);
            state.SeenAgain |= hasOthers && peer.AnnouncedSince is not null;
            if (World.HasUnreachableMember(peer))
                state.LastPartitionedAt = now;
            state.OthersPresentSince = hasOthers ? state.OthersPresentSince ?? now : null;
            // A slow hub reports other members late. Also, an unreachable member is ignored for a while, and home then counts as empty.
            state.HadOtherMembers = now - state.OthersPresentSince > HubLag && now - state.LastPartitionedAt > FallbackReturned.UnreachableMemory;
            bool alone = IsAlone(peer, out bool othersRun);
            if (!alone || peer.Active == NetworkName.Global)
                state.AloneSince = null;
            else
                state.AloneSince ??= now;
            if (state.AloneSince is { } since && now - since > MaxTimeAlone(state.Departures, othersRun))
                Report(
                    $"stays {peer.Id} {since}",
                    $"{peer.Id} has been alone in '{peer.Home}' for {(now - since).TotalSeconds:0} s and is not in the global network (phase {peer.Phase}, {state.Departures} departures)");
        }
    }

    public override void SessionChanged(Participant peer)
    {
        if (peer is SimulatedPeer mesh)
        {
            State state = Of(mesh);
            if (state.FirstAnnounced == default)
                state.FirstAnnounced = peer.AnnouncedSince ?? default;
            else if (peer.AnnouncedSince is null)
                state.OfflineSince = Now;
            else if (state.OfflineSince is { } offline)
            {
                state.Offline.Add((offline, Now));
                state.OfflineSince = null;
            }
            if (peer.AnnouncedSince is null)
                state.HadMembersAtDisconnect = mesh.IsUp && state.HadOtherMembers && HasOtherMemberAtHub(mesh, orLostNow: true);
            else if (peer.AnnouncedSince == Now)
                state.SeenAgain = HasOtherMemberAtHub(mesh) || OtherMemberJustLeft(mesh) || mesh.HasLink(mesh.Home);
            state.AloneSince = null;
        }

        if (peer.AnnouncedSince is null || peer.Announced != peer.Home)
            return;
        foreach (Participant other in World.MembersOf(peer.Home))
        {
            if (other != peer && other.Hub == peer.Hub && other is SimulatedPeer member)
                Of(member).SeenAgain = true;
        }
    }

    public override void StatusChanged(SimulatedPeer peer, MeshStatusChanged change)
    {
        State state = Of(peer);
        FallbackPhase phase = change.Status.Fallback.State;
        if (phase == FallbackPhase.Fallback && state.Phase is FallbackPhase.Home or FallbackPhase.Thin)
        {
            // A supervisor that has restarted since then has lost its count of fallbacks.
            if (peer.FailedAt > state.LeftAt)
                state.Remembered = 0;
            CheckDeparture(peer, state);
            state.Departures++;
            state.Remembered++;
            state.LeftAt = Now;
        }

        state.Phase = phase;
        NetworkName active = change.Status.NetworkName;
        if (active == NetworkName.Global && state.Active != active)
            CheckSwitch(peer);
        state.Active = active;
    }

    private void CheckSwitch(SimulatedPeer peer)
    {
        foreach (TappedLink link in peer.Links)
        {
            if (link.Network == peer.Home && Now - link.OpenedAt > TimeSpan.FromSeconds(1))
                Report(
                    $"flip {peer.Id}",
                    $"{peer.Id} switched to the global network although {link.Remote} has come back to '{peer.Home}' and is linked");
        }
    }

    private void CheckDeparture(SimulatedPeer peer, State state)
    {
        if (peer.AnnouncedSince is not { } announced)
        {
            if (Now - peer.SessionEndedAt > TimeSpan.FromMilliseconds(50))
                Report($"unknown {peer.Id}", $"{peer.Id} leaves '{peer.Home}' although its hub connection is down, so it cannot know that the network is empty");
            return;
        }

        foreach (TappedLink link in peer.Links)
        {
            if (link.Network == peer.Home && Now - link.OpenedAt > TimeSpan.FromSeconds(1))
                Report($"linked {peer.Id}", $"{peer.Id} leaves '{peer.Home}' although it is linked with {link.Remote} there");
        }

        // A supervisor that has restarted since then does not know that home had other members.
        bool hasForgotten = peer.FailedAt + TimeSpan.FromSeconds(1) >= peer.SessionEndedAt;
        if (peer.Hub.IsOurs
            && state is { HadMembersAtDisconnect: true, SeenAgain: false } && !hasForgotten
            && Now - announced < rules.HubWarmup - TimeSpan.FromMilliseconds(100))
            Report(
                $"warm {peer.Id}",
                $"{peer.Id} leaves '{peer.Home}' {(Now - announced).TotalSeconds:0.0} s after a reconnect, although home had peers before (hub-warmup {rules.HubWarmup.TotalSeconds} s)");
        DateTimeOffset home = peer.LastHomeLink > state.FirstAnnounced ? peer.LastHomeLink : state.FirstAnnounced;
        TimeSpan least = Damped(state.Remembered) * (1 - FallbackRules.Jitter) - TimeSpan.FromMilliseconds(50);
        TimeSpan alone = Now - home - Unknown(peer, state, home);
        if (alone < least)
            Report(
                $"soon {peer.Id}",
                $"{peer.Id} leaves '{peer.Home}' after {alone.TotalSeconds:0.0} s alone, before {least.TotalSeconds:0.0} s ({state.Remembered} departures before)");
    }

    // Without a hub connection a peer does not know whether home is empty, so its delay is paused. On a legacy hub it also disconnects to change
    // networks, which does not pause the delay.
    private static TimeSpan Unknown(SimulatedPeer peer, State state, DateTimeOffset since)
    {
        TimeSpan whole = TimeSpan.Zero;
        foreach ((DateTimeOffset from, DateTimeOffset until) in state.Offline)
        {
            if (peer.Hub.IsOurs && until > since)
                whole += until - (from > since ? from : since) - TimeSpan.FromMilliseconds(50);
        }

        return whole;
    }

    private TimeSpan Damped(int departures)
    {
        double grown = rules.FlapWindow == TimeSpan.Zero ? rules.Delay.Ticks : rules.Delay.Ticks * Math.Pow(2, Math.Min(departures, 40));
        return TimeSpan.FromTicks((long)Math.Min(grown, rules.MaxDelay.Ticks));
    }

    // A member that is present but unreachable is retried repeatedly, and each attempt delays the fallback.
    private TimeSpan MaxTimeAlone(int departures, bool othersRun)
    {
        TimeSpan delay = Damped(departures) * (1 + FallbackRules.Jitter);
        TimeSpan plain = delay + rules.ReachTimeout + rules.HubWarmup + rules.Drain + Slack;
        return othersRun ? plain + (2 * delay) + (4 * rules.ReachTimeout) + (departures > 1 ? TimeSpan.FromMinutes(10) : TimeSpan.Zero) : plain;
    }

    private bool IsAlone(SimulatedPeer peer, out bool othersRun)
    {
        othersRun = false;
        bool mayFallBack = peer.AllowsFallback && peer.Home != NetworkName.Global;
        if (!peer.IsUp || peer.AnnouncedSince is null || !mayFallBack || peer.HasLink(peer.Home))
            return false;
        foreach (Participant other in World.MembersOf(peer.Home))
        {
            if (other == peer || !other.IsUp || other.Hub != peer.Hub)
                continue;
            othersRun = true;
            if (World.CanLink(peer, other))
                return false;
        }

        return true;
    }

    // A hub crash breaks all connections one after another at the same virtual instant.
    private bool HasOtherMemberAtHub(SimulatedPeer peer, bool orLostNow = false)
    {
        foreach (Participant other in World.MembersOf(peer.Home))
        {
            bool isAnnounced = other.AnnouncedSince is not null || (orLostNow && other.SessionEndedAt == Now);
            if (other != peer && other.Hub == peer.Hub && isAnnounced)
                return true;
        }

        return false;
    }

    // A slow hub may still report a peer that has just left.
    private bool OtherMemberJustLeft(SimulatedPeer peer) =>
        World.MembersOf(peer.Home).Any(
            other => other != peer && other.Hub == peer.Hub && other.AnnouncedSince is null && Now - other.SessionEndedAt < HubLag);

    private State Of(SimulatedPeer peer)
    {
        // After a disconnect the state is reset, as after a restart.
        if (!_states.TryGetValue(peer.Id, out State? state) || state.Run != peer.Comings)
            _states[peer.Id] = state = new() { Run = peer.Comings, LastPartitionedAt = state?.LastPartitionedAt ?? default };
        return state;
    }

    private sealed class State
    {
        public int Run { get; init; }

        public FallbackPhase Phase { get; set; }

        public NetworkName Active { get; set; }

        public List<(DateTimeOffset From, DateTimeOffset Until)> Offline { get; } = [];

        public DateTimeOffset? OfflineSince { get; set; }

        public int Departures { get; set; }

        /// <summary>The number of fallbacks that the peer is certain to remember.</summary>
        public int Remembered { get; set; }

        public DateTimeOffset LeftAt { get; set; }

        public DateTimeOffset? AloneSince { get; set; }

        public DateTimeOffset LastPartitionedAt { get; set; }

        public DateTimeOffset? OthersPresentSince { get; set; }

        public bool HadOtherMembers { get; set; }

        public bool HadMembersAtDisconnect { get; set; }

        public bool SeenAgain { get; set; }

        public DateTimeOffset FirstAnnounced { get; set; }
    }
}
