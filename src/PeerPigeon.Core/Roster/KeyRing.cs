using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>All message keys of a managed network that a peer has. It only grows, and checks no signatures.</summary>
internal sealed class KeyRing(StatementGraph graph)
{
    // An honest member creates one key for each set of revocations. Only a restored backup gives it two sets of one size.
    private const int MaxPerEpoch = 4, MaxAdopted = 8, MaxKeys = StatementGraph.MaxStatements;

    // An admin can sign many such sets, and members that kept different keys of it would accept different documents. It can fill the roster anyway.
    private const int MaxPerEpochOfAdmin = 256;

    private readonly List<(SignedKey Key, int Epoch)> _keys = [];
    private readonly HashSet<UInt128> _ids = [];
    private readonly Dictionary<(PeerIdentity Creator, int Epoch), int> _counts = [];

    /// <summary>In the order of arrival, each with the number of revocations that it follows.</summary>
    public IReadOnlyList<(SignedKey Key, int Epoch)> Keys => _keys;

    public bool Contains(SignedKey key) => _ids.Contains(key.Id);

    /// <returns>False if it is known, follows an unknown statement, or exceeds what its creator may add.</returns>
    public bool TryAdd(SignedKey key, bool isOwn)
    {
        if (Contains(key) || graph.FindAll(key.Follows) is not { } follows)
            return false;
        int epoch = StatementNode.CountRevocations(follows);
        (PeerIdentity, int) slot = (key.Creator, key.IsAdopted ? -1 : epoch);
        int count = _counts.GetValueOrDefault(slot);
        bool hasRoom = key.IsAdopted
            ? count < MaxAdopted && graph.RoleChangesOf(key.Creator) is [{ Index: 0 }, ..]
            : count < (graph.RoleChangesOf(key.Creator).Any(node => node.Statement.IsGrant) ? MaxPerEpochOfAdmin : MaxPerEpoch)
                && _keys.Count < MaxKeys;
        if (!hasRoom && !isOwn)
            return false;
        _counts[slot] = count + 1;
        _ids.Add(key.Id);
        _keys.Add((key, epoch));
        return true;
    }

    /// <summary>The key to encrypt with: it follows every known revocation, and is an admin's or else this peer's own.</summary>
    public SignedKey? Choose(Roster roster, PeerId self) => _keys
        .Where(one => one.Epoch == graph.Epoch && !one.Key.IsAdopted && (one.Key.Creator == self || roster.IsAdmin(one.Key.Creator)))
        .Select(one => one.Key)
        .MinBy(key => (!roster.IsAdmin(key.Creator), key.Id));

    /// <summary>Digests of the keys up to the current epoch, and up to earlier ones at doubling distances.</summary>
    public ImmutableArray<(int Epoch, ulong Digest)> Locator()
    {
        List<(int, ulong)> digests = [];
        for (var distance = 1; distance <= graph.Epoch + 1; distance *= 2)
            digests.Add((graph.Epoch + 1 - distance, DigestUpTo(graph.Epoch + 1 - distance)));
        return [.. digests];
    }

    /// <summary>The highest epoch up to which the sender of a locator has the same keys; -1 if there is none.</summary>
    public int CoveredBy(ImmutableArray<(int Epoch, ulong Digest)> locator) =>
        locator.Where(entry => entry.Digest == DigestUpTo(entry.Epoch)).Select(entry => entry.Epoch).DefaultIfEmpty(-1).Max();

    private ulong DigestUpTo(int epoch) => _keys.Where(one => one.Epoch <= epoch).Aggregate(0UL, (sum, one) => unchecked(sum + (ulong)one.Key.Id));
}
