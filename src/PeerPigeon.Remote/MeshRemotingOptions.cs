using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Remote;

/// <summary>Chooses the members that may associate with this actor system. Akka.Remote trusts them fully.</summary>
public sealed class MeshRemotingOptions
{
    private readonly List<PeerId> _allowed = [];
    private readonly List<Func<PeerId, bool>> _predicates = [];
    private bool _allowsAll;

    /// <summary>The mesh to use, by the name given to <c>WithPeerPigeon</c>. The default is the mesh without a name.</summary>
    public string MeshName { get; set; } = MeshRegistry.DefaultName;

    internal bool HasChoice => _allowsAll || _allowed.Count > 0 || HasPredicate;

    internal bool HasPredicate => _predicates.Count > 0;

    /// <summary>Allows every holder of the network key.</summary>
    public MeshRemotingOptions AllowAllMembers()
    {
        _allowsAll = true;
        return this;
    }

    /// <summary>Allows these members, in both directions. Names are not accepted, because any member can claim one.</summary>
    public MeshRemotingOptions Allow(params IEnumerable<PeerId> members)
    {
        _allowed.AddRange(members);
        return this;
    }

    /// <summary>Allows the members for which a predicate returns true, so that members can be enrolled and revoked while the host runs.</summary>
    /// <remarks>
    /// The predicate is called for each new association, and once a second for each open one, which closes if it returns false. It gets the id in
    /// lower case, and must be thread-safe and not block. If it throws, the member is refused.
    /// </remarks>
    public MeshRemotingOptions AllowWhen(Func<PeerId, bool> isAllowed)
    {
        ArgumentNullException.ThrowIfNull(isAllowed);
        _predicates.Add(isAllowed);
        return this;
    }

    internal bool IsAllowed(PeerId member) =>
        _allowsAll || _allowed.Exists(member.SameBytes) || _predicates.Exists(isAllowed => isAllowed(member.ToLowerCase()));
}
