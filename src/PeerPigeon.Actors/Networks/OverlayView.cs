using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Networks;

/// <summary>The status, links and members of a mesh. The mesh actor writes them, and any thread may read them.</summary>
internal sealed class OverlayView(MeshStatus initial)
{
    private MeshStatus _status = initial;
    private MeshChanges _changes = MeshChanges.None;
    private ImmutableArray<LinkTable> _links = [];
    private ImmutableSortedDictionary<NetworkName, MembersSnapshot> _members = ImmutableSortedDictionary<NetworkName, MembersSnapshot>.Empty;

    /// <summary>The latest status, including the application's pending changes.</summary>
    public MeshStatus Status => Volatile.Read(ref _changes).Apply(Volatile.Read(ref _status));

    /// <inheritdoc cref="MeshChanges.Switches" />
    public long Switches => Volatile.Read(ref _changes).Switches;

    /// <inheritdoc cref="MeshPorts.Managed" />
    public ManagedNetwork? Managed { get; set; }

    /// <summary>The members of the active network.</summary>
    public MeshMembers Members
    {
        get
        {
            NetworkName network = Status.NetworkName;
            return Volatile.Read(ref _members).GetValueOrDefault(network)?.Members ?? new(network, [], Estimate: 1);
        }
    }

    /// <summary>The latest snapshot of each network that has links, by name.</summary>
    public ImmutableArray<LinkTable> Links => _links;

    /// <summary>Whether the last attempt to reach a hub has failed, and no other hub is being tried at once.</summary>
    public volatile bool IsHubLost;

    /// <summary>The milliseconds of <c>fallback.hub-warmup</c> that the hub had not yet run for when this peer joined it.</summary>
    public volatile int HubWarmupLeft;

    /// <summary>Whether the home network has servers, and this peer reaches none of them.</summary>
    public volatile bool AwaitsServer;

    /// <summary>Whether LAN discovery has found a member, or is still waiting for the answers to its first queries.</summary>
    public volatile bool ExpectsLanPeers;

    /// <summary>Records a change that the actor has not applied yet.</summary>
    /// <returns>The number of the change.</returns>
    public long AddPendingChange(Func<MeshChanges, MeshChanges> change)
    {
        while (true)
        {
            MeshChanges before = Volatile.Read(ref _changes), after = change(before);
            if (Interlocked.CompareExchange(ref _changes, after, before) == before)
                return after.Number;
        }
    }

    /// <summary>Removes a pending change after the actor has handled it.</summary>
    public void CompleteChange(long number) => AddPendingChange(before => before.Without(number));

    /// <summary>Restores the home network's display name on a name received from a peer.</summary>
    public NetworkName NameOf(NetworkName name)
    {
        NetworkName home = Status.OriginalNetworkName;
        return name == home ? home : name;
    }

    /// <summary>The latest member list of a network; null if there is none.</summary>
    public MembersProtocol.MembersChanged? MembersOf(NetworkName network) => Volatile.Read(ref _members).GetValueOrDefault(network)?.Source;

    public static MeshMember Describe(MemberFact member, NetworkName network) =>
        new(member.Id, network, member.Capabilities, member.Agent, member.IsSuspected, member.IsProven)
        {
            Name = member.Profile?.Name,
            Tags = member.Profile?.Tags ?? MemberProfile.NoTags,
            Roles = member.Profile?.Roles ?? [],
        };

    public MeshMember[] FindMembers(To filter) => MembersOf(Status.NetworkName) is { } known
        ? [.. known.Members.Select(member => Describe(member, known.Network) with { LastSeen = LastSeenOf(member, known.Clock) })
            .Where(filter.Matches)]
        : [];

    /// <summary>The id of a peer for logs, with its name if it is a member of the active network and has one.</summary>
    public string LabelOf(PeerId peer) =>
        MemberLabel.Of(peer, MembersOf(Status.NetworkName)?.Members.FirstOrDefault(member => member.Id.SameBytes(peer))?.Profile?.Name);

    public void PublishMembers(MembersProtocol.MembersChanged changed) =>
        Volatile.Write(ref _members, _members.SetItem(changed.Network, new MembersSnapshot(changed)));

    public void ForgetMembers(NetworkName network) => Volatile.Write(ref _members, _members.Remove(network));

    public LinkTable LinksOf(NetworkName network) =>
        _links.FirstOrDefault(links => links.Network == network) ?? LinkTable.Empty with { Network = network };

    public void Publish(LinkTable links) => ImmutableInterlocked.InterlockedExchange(
        ref _links, [.. _links.Remove(LinksOf(links.Network)).Add(links).Where(table => table.Count > 0).OrderBy(table => table.Network)]);

    public void Publish(MeshStatus status) => Volatile.Write(ref _status, status);

    /// <summary>Called before the actors start, which take their first status from here.</summary>
    public void PublishDtls(string? dtls) => Publish(_status with { Dtls = dtls });

    // Converts the member list lazily, because it changes far more often than it is read.
    private sealed class MembersSnapshot(MembersProtocol.MembersChanged changed)
    {
        public MembersProtocol.MembersChanged Source => changed;

        public MeshMembers Members =>
            field ??= new(changed.Network, [.. changed.Members.Select(member => Describe(member, changed.Network))], changed.Estimate);
    }

    private static DateTimeOffset? LastSeenOf(MemberFact member, IMeshClock? clock) =>
        member.SeenUntil is { } until ? clock?.ToUtc(until) : clock?.UtcNow;
}
