using System.Collections.Immutable;
using System.Runtime.InteropServices;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The known members that store DHT records, including the local peer. Selects the replicas responsible for a key.</summary>
/// <remarks>
/// The replicas are the members nearest to the key by XOR distance, excluding the publisher, whose copy is an extra one. A member knows its own part
/// of the ring well and only a sample of the rest, so the result is exact for nearby keys and approximate for others.
/// </remarks>
internal sealed class Holders
{
    private readonly ImmutableArray<Member> _members;
    private readonly ImmutableArray<Member> _others;
    private IReadOnlyList<PeerId>? _otherIds;

    /// <summary>Creates a set of the local peer and the given members.</summary>
    public Holders(PeerId self, IEnumerable<PeerId> others) : this(self, others, includesSelf: true)
    {
    }

    /// <summary>Creates a set of the given members, and of the local peer unless it is a leaf.</summary>
    internal Holders(PeerId self, IEnumerable<PeerId> others, bool includesSelf)
    {
        ArgumentNullException.ThrowIfNull(others);
        Self = self;
        _others = [.. others.Where(peer => !peer.SameBytes(self)).Distinct().Select(peer => new Member(peer, RingPosition.OfPeer(peer)))];
        _members = includesSelf ? _others.Add(new(self, RingPosition.OfPeer(self))) : _others;
    }

    /// <summary>The local peer.</summary>
    public PeerId Self { get; }

    /// <summary>The number of other members that store records.</summary>
    public int Count => _others.Length;

    /// <summary>The other members that store records.</summary>
    public IEnumerable<PeerId> Others => _otherIds ??= [.. _others.Select(member => member.Id)];

    /// <summary>The members responsible for a key, nearest first.</summary>
    /// <param name="key">The key's position.</param>
    /// <param name="replicas">The maximum number of members to return.</param>
    /// <param name="publisher">The record's publisher, which is excluded.</param>
    public ImmutableArray<PeerId> Responsible(RingPosition key, int replicas, PeerId publisher) => Nearest(_members, key, replicas, publisher);

    /// <summary>The other members that are nearest to a position, nearest first.</summary>
    /// <param name="key">The position.</param>
    /// <param name="most">The maximum number of members to return.</param>
    /// <param name="except">The requesting peer, which is excluded.</param>
    public ImmutableArray<PeerId> NearestOthers(RingPosition key, int most, PeerId except) => Nearest(_others, key, most, except);

    // A view has a few dozen members, so keeping the best few in order is faster than sorting all of them.
    private static ImmutableArray<PeerId> Nearest(ImmutableArray<Member> members, RingPosition key, int most, PeerId except)
    {
        var best = new List<Member>(most + 1);
        foreach (Member member in members)
        {
            if (member.Id.SameBytes(except) || (best.Count == most && key.Nearer(member.Position, best[^1].Position) > 0))
                continue;
            int at = best.Count;
            while (at > 0 && key.Nearer(member.Position, best[at - 1].Position) < 0)
                at--;
            best.Insert(at, member);
            if (best.Count > most)
                best.RemoveAt(most);
        }

        var ids = new PeerId[best.Count];
        for (var i = 0; i < ids.Length; i++)
            ids[i] = best[i].Id;
        return ImmutableCollectionsMarshal.AsImmutableArray(ids);
    }

    /// <summary>A member with its precomputed ring position.</summary>
    private sealed record Member(PeerId Id, RingPosition Position);
}
