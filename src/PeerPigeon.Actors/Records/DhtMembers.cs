using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Records;

/// <summary>Determines which peers hold records, from the membership and the current links.</summary>
/// <param name="self">The local peer, which also holds records unless it is a leaf with an uplink.</param>
/// <param name="links">The current links. Neighbours hold records even if the membership has not reported them yet.</param>
internal sealed class DhtMembers(PeerId self, Func<LinkTable> links)
{
    private Dictionary<PeerIdentity, MemberFact> _known = [];
    private Dictionary<PeerIdentity, MemberFact> _former = [];
    private List<PeerId> _others = [];
    private Holders? _holders;
    private bool _isServed;

    /// <summary>Raised when a member joins or restarts, so it may have lost its records.</summary>
    public event Action<PeerId>? MemberStarted;

    /// <summary>Raised when the set of record holders changes.</summary>
    public event Action? HoldersChanged;

    /// <summary>The peers that hold records. Built lazily, because membership changes more often than this is read.</summary>
    public Holders Holders => _holders ??= new(self, _others, includesSelf: !_isServed);

    /// <summary>The members of the latest list.</summary>
    public IReadOnlyDictionary<PeerIdentity, MemberFact> Known => _known;

    /// <summary>Applies a new member list.</summary>
    public void OnMembers(ImmutableArray<MemberFact> members)
    {
        Dictionary<PeerIdentity, MemberFact> reused = _former;
        _former = _known;
        _known = reused;
        _known.Clear();
        foreach (MemberFact member in members)
        {
            _known[member.Id] = member;
            bool isSameRun = _former.TryGetValue(member.Id, out MemberFact? former) && former.Incarnation == member.Incarnation;
            if (!isSameRun)
                MemberStarted?.Invoke(member.Id);
        }

        RecomputeHolders();
    }

    /// <summary>Gets the capabilities that a peer advertises; false if the peer is unknown or suspected.</summary>
    public bool TryCapabilities(PeerId peer, out ImmutableArray<string> capabilities)
    {
        ImmutableArray<string>? found = links().Find(peer)?.Capabilities
            ?? (_known.GetValueOrDefault(peer) is { IsSuspected: false } member ? member.Capabilities : null);
        capabilities = found ?? [];
        return found is not null;
    }

    /// <summary>Recomputes the holders, after members or links have changed.</summary>
    public void RecomputeHolders()
    {
        var others = new List<PeerId>(_known.Count + links().Count);
        foreach (MemberFact member in _known.Values)
        {
            if (HoldsRecords(member))
                others.Add(member.Id);
        }

        foreach ((PeerId peer, LinkEntry link) in links().Entries)
        {
            if (link.Role == LinkRole.Leaf || !HoldsRecords(peer, link.Capabilities ?? []))
                continue;

            bool isAlreadyListed = _known.TryGetValue(peer, out MemberFact? reported) && HoldsRecords(reported);
            if (!isAlreadyListed)
                others.Add(peer);
        }

        others.Sort();
        bool isServed = links().Entries.Values.Any(link => link.Role == LinkRole.Uplink);
        if (_others.SequenceEqual(others) && isServed == _isServed)
            return;
        _others = others;
        _isServed = isServed;
        _holders = null;
        HoldersChanged?.Invoke();
    }

    private bool HoldsRecords(MemberFact member) => !member.IsSuspected && HoldsRecords(member.Id, member.Capabilities);

    private bool HoldsRecords(PeerId peer, ImmutableArray<string> capabilities) => capabilities.Contains(Capabilities.Dht) && !peer.SameBytes(self);
}
