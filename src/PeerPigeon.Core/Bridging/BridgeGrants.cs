using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>A bridge's permissions to relay: pre-issued grants, and network secrets with which it issues its own.</summary>
internal sealed class BridgeGrants
{
    private readonly ImmutableSortedDictionary<NetworkName, string> _secrets;
    private readonly ImmutableArray<BridgeGrant> _preIssued;
    private readonly TimeSpan _lifetime;
    private readonly Dictionary<BridgeRoute, BridgeGrant> _selfIssued = [];

    /// <summary>Creates the set. Grants are issued from the secrets on demand.</summary>
    /// <param name="secrets">Bridge secrets by network.</param>
    /// <param name="given">Pre-issued grants. A grant is ignored if its network's secret is known and does not match.</param>
    /// <param name="lifetime">The lifetime of a self-issued grant; it is renewed after half of that time.</param>
    public BridgeGrants(ImmutableSortedDictionary<NetworkName, string> secrets, ImmutableArray<BridgeGrant> given, TimeSpan lifetime)
    {
        _secrets = secrets;
        _preIssued = [.. given.Where(grant => !secrets.TryGetValue(grant.By, out string? secret) || grant.IsSignedWith(secret))];
        _lifetime = lifetime;
    }

    /// <summary>Returns the destination network's grant, which is attached to messages on this route.</summary>
    /// <returns>Null unless both networks have granted the route.</returns>
    public BridgeGrant? Find(BridgeRoute route, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(route);
        return HasGranted(route.From.Network, route, now) && HasGranted(route.To.Network, route, now)
            ? FindPreIssued(route.To.Network, route, now) ?? Issue(route, now)
            : null;
    }

    /// <summary>The networks that have not granted this route.</summary>
    public ImmutableArray<NetworkName> Missing(BridgeRoute route, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(route);
        return [.. new[] { route.From.Network, route.To.Network }.Where(network => !HasGranted(network, route, now))];
    }

    private bool HasGranted(NetworkName network, BridgeRoute route, DateTimeOffset now) =>
        _secrets.ContainsKey(network) || FindPreIssued(network, route, now) is not null;

    private BridgeGrant? FindPreIssued(NetworkName by, BridgeRoute route, DateTimeOffset now) => _preIssued.FirstOrDefault(grant =>
        grant.By == by
        && grant.From == route.From.Network && grant.To == route.To.Network
        && grant.Reader.SameBytes(route.From.Self) && grant.Writer.SameBytes(route.To.Self)
        && now < grant.Expires);

    private BridgeGrant Issue(BridgeRoute route, DateTimeOffset now)
    {
        if (_selfIssued.TryGetValue(route, out BridgeGrant? made) && made.Expires - now > _lifetime / 2)
            return made;
        NetworkName by = route.To.Network;
        made = new BridgeGrant(by, route.From.Network, by, route.From.Self, route.To.Self, now + _lifetime).Sign(_secrets[by]);
        _selfIssued[route] = made;
        return made;
    }
}
