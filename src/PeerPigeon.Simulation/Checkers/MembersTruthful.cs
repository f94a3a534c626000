using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>
/// Checks that every peer in a mesh's member list is a member or recently was one, and that without faults the list is complete, up to its capacity.
/// </summary>
internal sealed class MembersTruthful(SimulatedWorld world, Findings findings, MembersSettings settings) : Checker(world, findings)
{
    private readonly Dictionary<PeerId, Presence> _present = [];

    /// <summary>Gets a mesh's member list. Tests replace it to inject wrong lists.</summary>
    public Func<SimulatedPeer, MeshMembers> GetMembers { get; set; } = peer => peer.Mesh.GetMembers();

    /// <summary>
    /// How long a peer may stay listed after its neighbours saw it vanish: the longest suspicion timeout of a mesh that has itself lost links.
    /// </summary>
    public TimeSpan StaleLimit { get; } = (settings.Rules.SuspicionMax * 5) + settings.Rules.LinkGracePeriod * 2 + TimeSpan.FromSeconds(30);

    /// <summary>
    /// How long a peer that vanished unnoticed may stay listed: its lease for the true network size, plus the longest suspicion timeout.
    /// </summary>
    public TimeSpan MaxStaleLimit => StaleLimit + settings.Rules.LeaseFor(World.Everybody.Count);

    // A peer may stay in a network for less than the time between two samples.
    public override void StatusChanged(SimulatedPeer peer, MeshStatusChanged change) =>
        NoteIn(change.Status.NetworkName, Find(peer, peer.Estimate), Now);

    public override void Sample(DateTimeOffset now)
    {
        (SimulatedPeer Peer, MeshMembers View)[] here = [.. World.Peers.Where(peer => peer.IsUp).Select(peer => (peer, GetMembers(peer)))];
        foreach ((SimulatedPeer peer, MeshMembers view) in here)
            Note(peer, view.Estimate, now);
        foreach ((SimulatedPeer peer, MeshMembers view) in here)
        {
            foreach (MeshMember member in view.Members)
            {
                if (member.PeerId == peer.Id)
                    Report($"self {peer.Id}", $"{peer.Id} lists itself as another member of '{view.NetworkName}'");
                else if (now - LastIn(member.PeerId, view.NetworkName) > StaleLimit + LeaseOf(member.PeerId))
                    Report($"ghost {peer.Id} {member.PeerId}", $"{peer.Id} lists {member.PeerId} as a member of '{view.NetworkName}', where it was last present at {LastIn(member.PeerId, view.NetworkName):T}");
            }
        }
    }

    /// <summary>Checks, after a period without faults, that each peer lists the members that it can reach and no stale ones.</summary>
    /// <param name="settled">The time since the last fault.</param>
    public void CheckViews(TimeSpan settled)
    {
        foreach (Participant[] group in Connectivity.Groups(World))
        {
            SimulatedPeer[] native = [.. group.OfType<SimulatedPeer>()];
            if (native.Length == 0 || native.Length > settings.Rules.Capacity)
                continue;
            foreach (SimulatedPeer peer in native)
                CheckView(peer, [.. Connectivity.ReachedFrom(peer, group).OfType<SimulatedPeer>()], settled);
        }
    }

    private void CheckView(SimulatedPeer peer, SimulatedPeer[] reached, TimeSpan settled)
    {
        MeshMembers view = GetMembers(peer);
        if (view.NetworkName != peer.Active)
            return;
        var known = view.Members.Select(member => member.PeerId).ToHashSet();
        foreach (SimulatedPeer missed in reached.Where(other => other != peer && !known.Contains(other.Id)))
            Report(
                $"missed {peer.Id} {missed.Id}",
                $"{peer.Id} does not list {missed.Id}, although both have been members of '{peer.Active}' for {settled.TotalSeconds} s");
        foreach (MeshMember ghost in view.Members.Where(member => World.Now - LastIn(member.PeerId, view.NetworkName) > settled))
            Report(
                $"ghost {peer.Id} {ghost.PeerId}",
                $"{peer.Id} lists {ghost.PeerId} as a member of '{view.NetworkName}', where it was last present at {LastIn(ghost.PeerId, view.NetworkName):T}");
    }

    // A peer counts as present in its active network, and in any network in which it still has links.
    private void Note(SimulatedPeer peer, int estimate, DateTimeOffset now)
    {
        Presence presence = Find(peer, estimate);
        NoteIn(peer.Active, presence, now);
        foreach (TappedLink link in peer.Links)
            NoteIn(link.Network, presence, now);
    }

    private static void NoteIn(NetworkName network, Presence presence, DateTimeOffset now)
    {
        if (network == presence.Home)
            presence.AtHome = now;
        else if (network.IsGlobal)
            presence.InGlobal = now;
    }

    private Presence Find(SimulatedPeer peer, int estimate)
    {
        if (!_present.TryGetValue(peer.Id, out Presence? presence))
            _present.Add(peer.Id, presence = new(peer.Home));
        // The lease depends on the peer's estimate of the network size. In a large network that is inexact; up to twice the true size is accepted.
        presence.MaxEstimate = Math.Max(presence.MaxEstimate, Math.Min(estimate, 2 * World.Everybody.Count));
        return presence;
    }

    private TimeSpan LeaseOf(PeerId id) => settings.Rules.LeaseFor(_present.GetValueOrDefault(id)?.MaxEstimate ?? 1);

    private DateTimeOffset LastIn(PeerId id, NetworkName network) =>
        !_present.TryGetValue(id, out Presence? presence) ? DateTimeOffset.MinValue
        : network == presence.Home ? presence.AtHome
        : network.IsGlobal ? presence.InGlobal
        : DateTimeOffset.MinValue;

    private sealed class Presence(NetworkName home)
    {
        public NetworkName Home => home;

        public DateTimeOffset AtHome { get; set; }

        public DateTimeOffset InGlobal { get; set; }

        /// <summary>The peer's highest estimate of the network size, capped at twice the true size.</summary>
        public int MaxEstimate { get; set; } = 1;
    }
}
