using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Actors.Members;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The members with <c>queue/1</c> that can be reached now, and the choice of custodians among them.</summary>
internal sealed class QueueMembers(QueueContext context, QueueMemory memory)
{
    public const int Custodians = 3;

    private const int MaxRanked = 4096;

    // A member that has sent a packet is there, although its announcement may be late, or unknown to a leaf.
    private static readonly TimeSpan ActivityLifetime = TimeSpan.FromMinutes(2);

    private readonly TwoGenerationDictionary<PeerIdentity, MonotonicTime> _lastActivity = new(4096), _sending = new(4096);
    private readonly Dictionary<PeerIdentity, Keeper[]> _ranked = [];
    private Dictionary<PeerIdentity, Member>? _members;      // null until it is needed, because most peers never use durable messages

    /// <summary>Raised for a member that has arrived, left or restarted. What it has confirmed may no longer hold.</summary>
    public event Action<PeerId>? PresenceChanged;

    /// <summary>Raised after any change of the members or their profiles.</summary>
    public event Action? Changed;

    public IEnumerable<Member> All => Members.Values;

    /// <summary>Whether a member that is not present is known to be absent.</summary>
    public bool IsComplete => memory.Directory?.Directory == DirectoryState.Complete && !IsLeaf;

    /// <summary>False while this peer is offline, although it may still list members.</summary>
    public bool HasLinks => memory.Links.Entries.Count > 0;

    /// <summary>Whether this peer would see a running member of its home network, so that the time for which one is absent counts.</summary>
    public bool CanObserve => HasLinks || context.View.Status is { Connected: true, IsInFallbackMode: false };

    /// <inheritdoc cref="Common.LinkQueues.IsCongested" />
    public bool IsCongested => context.Mesh.Sending.Queues.IsCongested;

    public bool IsLeaf => context.Mesh.Settings.NodeType == NodeType.Leaf;

    /// <summary>Whether the member list is still arriving.</summary>
    public bool IsJoining => memory.Directory?.Directory is null or DirectoryState.Pending;

    private Dictionary<PeerIdentity, Member> Members => _members ??= FindMembers();

    public bool IsPresent(PeerId peer)
    {
        if (peer == context.Self || Members.ContainsKey(peer))
            return true;
        return _lastActivity.TryGetValue(peer, out MonotonicTime until) && context.Clock.Now < until;
    }

    public bool IsOwnLeaf(PeerId peer) => memory.Links.Find(peer)?.Role == LinkRole.Leaf;

    /// <summary>Whether a member is listed, and its session would compress an unsealed offer.</summary>
    public bool MayCompressFor(PeerId peer) =>
        IsListed(peer) && context.Mesh.CompressesOn((memory.Links.Find(peer) ?? memory.OnDemandLinks.GetValueOrDefault(peer))?.Link);

    /// <summary>Whether a member's announcement has arrived.</summary>
    public bool IsListed(PeerId peer) => Members.GetValueOrDefault(peer)?.Fact is not null;

    public string? NameOf(PeerId peer) => context.Managed?.Access.LastEntryOf(peer)?.Name
        ?? (peer == context.Self ? context.View.Status.Name : Members.GetValueOrDefault(peer)?.Profile?.Name);

    /// <summary>Servers first, and then by rendezvous hashing, so that all holders of items for one member choose the same custodians.</summary>
    /// <param name="flow">Neither of its ends is chosen.</param>
    /// <param name="avoided">Members that are chosen last.</param>
    public PeerId[] ChooseCustodians(FlowKey flow, List<PeerId> avoided) =>
        [.. Rank(flow.To).Select(member => member.Id).Where(id => id != flow.From).OrderBy(avoided.Contains).Take(Custodians)];

    /// <summary>Makes a leaf follow some members.</summary>
    public void Follow(MemberSelector members)
    {
        if (IsLeaf && memory.Directory?.Coverage?.Covers(members) != true)
            context.Tell(new QueueSessions.Learn(context.Network, members));
    }

    /// <summary>When the session to a member was last seen to be carrying data. An answer is not overdue while it does.</summary>
    public MonotonicTime SendingAt(PeerId peer) => _sending.TryGetValue(peer, out MonotonicTime time) ? time : MonotonicTime.Start;

    public void OnSending(PeerId peer) => _sending.Set(peer, context.Clock.Now);

    public void OnActivity(PeerId peer)
    {
        bool wasPresent = IsPresent(peer);
        _lastActivity.Set(peer, context.Clock.Now + ActivityLifetime);
        if (!wasPresent)
            PresenceChanged?.Invoke(peer);
    }

    public void Update()
    {
        if (_members is not { } before)
            return;
        Dictionary<PeerIdentity, Member> now = FindMembers();
        PeerId[] arrived = [.. now.Keys.Select(peer => peer.Id).Where(peer => !IsPresent(peer))];
        PeerId[] lost = [.. before.Where(known => now.GetValueOrDefault(known.Key)?.IsSameRun(known.Value) != true).Select(known => known.Key.Id)];
        _members = now;
        _ranked.Clear();
        foreach (PeerId peer in lost)
        {
            _lastActivity.Set(peer, MonotonicTime.MinValue);
            context.Tell(new QueueSessions.Reset(context.Network, peer));
        }

        foreach (PeerId peer in lost.Concat(arrived))
            PresenceChanged?.Invoke(peer);
        Changed?.Invoke();
    }

    private Dictionary<PeerIdentity, Member> FindMembers()
    {
        Dictionary<PeerIdentity, Member> found = [];
        foreach (LinkEntry link in memory.Links.Entries.Values.Where(link => link.Capabilities?.Contains(Capabilities.Queue) == true))
            found[link.Peer] = new(Keeper.Of(link.Peer.ToLowerCase(), link.Capabilities!.Value), Fact: null);

        // An announcement takes precedence, because a link may open with the capabilities of the neighbour's former run.
        foreach (MemberFact fact in memory.Members)
        {
            if (fact.IsProven && fact.Capabilities.Contains(Capabilities.Queue))
                found[fact.Id] = new(Keeper.Of(fact.Id.ToLowerCase(), fact.Capabilities) with { IsSuspected = fact.IsSuspected }, fact);
            else
                found.Remove(fact.Id);
        }

        return found;
    }

    // Enough candidates to leave out the author and as many as may be avoided.
    private Keeper[] Rank(PeerId addressee)
    {
        if (_ranked.Count > MaxRanked)
            _ranked.Clear();
        return _ranked.GetValueOrDefault(addressee) ?? (_ranked[addressee] =
        [
            .. All.Select(member => member.Keeper).Append(Keeper.Of(context.Self, context.Mesh.Capabilities))
                .Where(member => member is { HasDisk: true, IsLeaf: false } && member.Id != addressee)
                .OrderBy(member => (member.IsSuspected, !member.IsServer, member.WeightFor(OwnerPrefix.Of(addressee))))
                .Take((2 * Custodians) + 1),
        ]);
    }

    /// <summary>A present member. A neighbour has no fact until its announcement has arrived.</summary>
    public sealed record Member(Keeper Keeper, MemberFact? Fact)
    {
        public PeerId Id => Keeper.Id;

        public MemberProfile? Profile => Fact?.Profile;

        public bool IsSameRun(Member earlier) => Fact is null || earlier.Fact is null || Fact.Incarnation == earlier.Fact.Incarnation;
    }
}
