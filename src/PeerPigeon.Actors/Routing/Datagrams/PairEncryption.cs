using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Routing;

/// <summary>
/// In a managed network, encrypts the document messages that other members forward. Those have the message keys, but may not read every bucket.
/// </summary>
/// <remarks>
/// The key is agreed from the two identity keys in the roster. The ciphertext is bound to the known revocations, so a member that a forwarder keeps
/// uninformed exchanges nothing with an informed one.
/// </remarks>
internal sealed class PairEncryption(MeshContext mesh, ManagedNetwork managed, NetworkName network)
{
    private readonly TwoGenerationDictionary<PeerIdentity, NetworkCipher> _ciphers = new(1024);
    private readonly Lazy<Random> _random = new(mesh.Ports.NewRandom);

    /// <returns>Null if the recipient is not a member.</returns>
    public RawJson? Seal(PeerId to, RawJson payload) => CipherFor(to)?.Seal(payload, AssociatedData(mesh.Self));

    public bool TryOpen(PeerId from, RawJson encrypted, out RawJson payload)
    {
        payload = default;
        return CipherFor(from)?.TryOpen(encrypted, AssociatedData(from), out payload) == true;
    }

    private string AssociatedData(PeerIdentity sender) => $"documents\n{sender}\n{Convert.ToHexString(managed.Roster.EpochBytes)}";

    private NetworkCipher? CipherFor(PeerId peer)
    {
        if (_ciphers.TryPromote(peer, out NetworkCipher? cipher))
            return cipher;
        if (managed.Roster.Find(peer) is not { } member || !managed.Key.TryAgree(member.Admission.Statement.SubjectKeyText, out byte[]? secret))
            return null;
        cipher = new(NetworkKey.Of(managed.Profile.Meeting, secret), network, _random.Value, TimeProvider.System);
        _ciphers.Set(peer, cipher);
        return cipher;
    }
}
