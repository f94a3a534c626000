using System.Diagnostics.CodeAnalysis;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.MeshProtocol;

namespace PeerPigeon.Actors.Records;

/// <summary>Resolves the name and options of an application call to a DHT key.</summary>
/// <param name="key">This peer's key; null if its id was assigned, in which case it cannot own keys.</param>
/// <param name="network">The network of all keys.</param>
internal sealed class RecordKeys(IPeerKey? key, NetworkName network)
{
    /// <summary>Resolves the key to read, delete or watch.</summary>
    public bool TryFind(string name, DhtGetOptions options, [NotNullWhen(true)] out DhtKey? found, [NotNullWhen(false)] out Refused? refused)
    {
        string fullName = options.Owner is { } owner && name.Length > 0
            ? $"{(options.Frozen ? '!' : '@')}{owner.ToString().ToLowerInvariant()}/{name}"
            : name;
        refused = null;
        if (DhtKey.TryName(network, fullName, out found, out string? error))
            return true;
        refused = new(MeshErrors.BadKey, error);
        return false;
    }

    /// <summary>Resolves the key to write.</summary>
    public bool TryFind(string name, DhtPutOptions options, [NotNullWhen(true)] out DhtKey? found, [NotNullWhen(false)] out Refused? refused)
    {
        bool frozen = options.Space == RecordSpace.Frozen;
        if (!frozen && options.Space != RecordSpace.Private && !options.Owned)
            return TryFind(name, new DhtGetOptions(), out found, out refused);
        if (key is not null)
            return TryFind(name, new DhtGetOptions { Owner = key.Id, Frozen = frozen }, out found, out refused);
        found = null;
        refused = new(
            MeshErrors.NotOwner,
            "this peer has an explicit id and no key, so it cannot own data; omit the id, or write a plain key");
        return false;
    }
}
