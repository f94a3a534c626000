using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Who is here, by the membership and by our links, and so who holds records.</summary>
/// <param name="self">Who we are; we hold records.</param>
/// <param name="links">The current links. Neighbours hold records even if the membership has not reported them yet.</param>
internal sealed class DhtMembers(PeerId self, Func<LinkTable> links)
{
    private Dictionary<PeerIdentity, MemberFact> _known = [];
    private Dictionary<PeerIdentity, MemberFact> _former = [];
    private List<PeerId> _others = [];
    private Holders? _holders;

    /// <summary>A member came, or began anew: it may hold nothing of what it held.</summary>
    public event Action<PeerId>? Begun;

    /// <summary>Others than before hold records.</summary>
    public event Action? HoldersChanged;

    /// <summary>Who holds records. It is made when it is asked for: members come and go more often.</summary>
    public Holders Holders => _holders ??= new(self, _others);

    /// <summary>The membership says who is here.</summary>
    public void OnMembers(ImmutableArray<MemberFact> members)
    {
        (_known, _former) = (_former, _known);
        _known.Clear();
        foreach (MemberFact member in members)
        {
            _known[member.Id] = member;
            if (!(_former.TryGetValue(member.Id, out MemberFact? former) && former.Incarnation == member.Incarnation))
                Begun?.Invoke(member.Id);
        }

        Reckon();
    }

    /// <summary>What a peer says that it understands; false if it is not known, or suspected.</summary>
    public bool TryCapabilities(PeerId peer, out ImmutableArray<string> capabilities)
    {
        ImmutableArray<string>? found = links().Find(peer)?.Capabilities
            ?? (_known.GetValueOrDefault(peer) is { IsSuspected: false } member ? member.Capabilities : null);
        capabilities = found ?? [];
        return found is not null;
    }

    /// <summary>Whether a peer is known to understand this.</summary>
    public bool Takes(PeerId peer, string capability) =>
        TryCapabilities(peer, out ImmutableArray<string> capabilities) && capabilities.Contains(capability);

    /// <summary>Recomputes the holders, after members or links have changed.</summary>
    public void Reckon()
    {
        var others = new List<PeerId>(_known.Count + links().Count);
        foreach (MemberFact member in _known.Values)
        {
            if (HoldsRecords(member))
                others.Add(member.Id);
        }

        foreach ((PeerId peer, LinkEntry link) in links().Entries)
        {
            if (HoldsRecords(peer, link.Capabilities ?? []) && !(_known.TryGetValue(peer, out MemberFact? told) && HoldsRecords(told)))
                others.Add(peer);
        }

        others.Sort();
        if (_others.SequenceEqual(others))
            return;
        _others = others;
        _holders = null;
        HoldersChanged?.Invoke();
    }

    private bool HoldsRecords(MemberFact member) => !member.IsSuspected && HoldsRecords(member.Id, member.Capabilities);

    private bool HoldsRecords(PeerId peer, ImmutableArray<string> capabilities) => capabilities.Contains(Capabilities.Dht) && !peer.SameBytes(self);
}
