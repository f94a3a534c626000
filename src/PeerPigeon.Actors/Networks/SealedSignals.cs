using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Networks;

/// <summary>
/// Encrypts the link signaling that members of a private network exchange through a hub. Only members can then open links, and the hub learns
/// neither addresses nor certificates. In other networks the data is passed unchanged.
/// </summary>
internal sealed class SealedSignals(MeshContext mesh, NetworkName network)
{
    private readonly NetworkCipher? _cipher = CipherOf(mesh, network);

    // A rotation can add a second message key while the mesh runs.
    private NetworkCipher? Older => mesh.ManagedIn(network) is null ? mesh.Ports.Networks?.FindForHandshakes(network) : null;

    /// <summary>A managed network uses only its key for handshakes, which a member has however many message keys it has missed.</summary>
    /// <returns>Null unless the network is private.</returns>
    public static NetworkCipher? CipherOf(MeshContext mesh, NetworkName network) =>
        mesh.ManagedIn(network) is null ? mesh.Ports.Networks?.Find(network) : mesh.Ports.Networks?.FindForHandshakes(network);

    /// <summary>Returns the data to send to the hub.</summary>
    public RawJson Seal(PeerId to, SignalKind kind, RawJson data)
    {
        if (_cipher is null)
            return data;
        string associatedData = AssociatedData(kind, mesh.Self, to);
        RawJson current = _cipher.Seal(data, associatedData);
        if (Older is not { } older)
            return current;
        // The recipient may still have the key file from before the last change, so encrypt with the older key too.
        var both = (JObject)current.ToToken();
        both["older"] = older.Seal(data, associatedData).ToToken();
        return RawJson.From(both);
    }

    /// <summary>Decrypts data received from the hub.</summary>
    /// <returns>False if no member of the network encrypted it for this peer.</returns>
    public bool TryOpen(SignalKind kind, PeerId from, RawJson data, out RawJson opened)
    {
        opened = data;
        string associatedData = AssociatedData(kind, from, mesh.Self);
        if (_cipher is null || _cipher.TryOpen(data, associatedData, out opened))
            return true;
        if (data.TryGetMember("older", out RawJson older) && _cipher.TryOpen(older, associatedData, out opened))
            return true;
        HasOtherKey |= data.TryGetMember("sealed", out _);
        return false;
    }

    /// <summary>Whether a peer in this network has sent signals encrypted with a key that this peer does not have.</summary>
    public bool HasOtherKey { get; private set; }

    public static string AssociatedData(SignalKind kind, PeerId from, PeerId to) => $"signal\n{kind}\n{from}\n{to}";
}
