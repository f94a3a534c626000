using System.Text;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Legacy;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Routing;

/// <summary>Encrypts outgoing messages for their recipient or for all members of a private network, and decrypts incoming ones.</summary>
/// <remarks>
/// The ciphertext is bound to sender, recipient, network and message id, so it cannot be replayed under another name or in another network.
/// </remarks>
internal sealed class MessageEncryption(
    MeshContext mesh, NetworkName network, Neighbours neighbours, LegacyEncryption legacyEncryption, IActorClock clock)
{
    private readonly NetworkCipher? _members = mesh.Ports.Networks?.Find(network);

    /// <summary>Whether the network is private, so that all messages are encrypted.</summary>
    public bool IsPrivate => _members is not null;

    /// <summary>Whether the peer has published an encryption key in a signed announcement.</summary>
    public bool HasKey(PeerId peer) => mesh.Ports.PeerKeys.Encryption.Find(peer) is not null;

    /// <summary>Whether messages to the peer must be encrypted, because both sides support it.</summary>
    public bool IsRequired(PeerId to) =>
        mesh.Ports.Cipher is not null && (HasKey(to) || neighbours.Find(to) is { OpensMessages: true });

    /// <summary>Whether encryption for the peer is known to be impossible, because one side does not support it.</summary>
    public bool IsImpossible(PeerId to)
    {
        if (mesh.Ports.Cipher is null)
            return true;
        if (HasKey(to) || neighbours.Find(to) is not { OpensMessages: false } link)
            return false;

        return link.IsNative || link.IsKindKnown(clock.Now);
    }

    /// <summary>Encrypts content for one recipient.</summary>
    /// <returns>Null if the peer has not announced a valid key.</returns>
    public RawJson? Seal(PeerId to, FrameId message, RawJson content) => mesh.Ports.PeerKeys.Encryption.Use(to) is { } key
        ? mesh.Ports.Cipher!.Seal(key, Info(mesh.Self, to), content.Utf8.Span, AssociatedData(message), clock.UtcNow)?.Encode()
        : null;

    /// <summary>Whether the peer is a legacy neighbour whose encryption key is known.</summary>
    public bool HasLegacyKey(PeerId to) => legacyEncryption.HasKey(to);

    /// <summary>Encrypts content in the format of PeerPigeon 1.1.3.</summary>
    /// <returns>Null if the peer has sent no key.</returns>
    public RawJson? SealForLegacy(PeerId to, RawJson content) => legacyEncryption.Seal(to, content);

    /// <summary>Decrypts content that a legacy peer encrypted for this peer.</summary>
    public bool TryOpenFromLegacy(GossipFrame frame, out RawJson content) => legacyEncryption.TryOpen(frame.Content, out content);

    /// <summary>Decrypts a message that was encrypted for this peer.</summary>
    /// <returns>False if it cannot be decrypted.</returns>
    public bool TryOpen(GossipFrame frame, SealedContent sealedContent, out RawJson content)
    {
        content = default;
        return mesh.Ports.Cipher is { } cipher
            && cipher.TryOpen(sealedContent, Info(frame.From, mesh.Self), AssociatedData(frame.Message ?? frame.Id), out byte[]? opened)
            && RawJson.TryParse(opened, ProtocolLimits.Default, out content, out _);
    }

    /// <summary>Encrypts content with the private network's key. In an open network, returns it unchanged.</summary>
    /// <param name="to">The recipient, or null for a broadcast.</param>
    /// <param name="content">The plaintext.</param>
    public RawJson SealForMembers(FrameId message, PeerId? to, RawJson content) =>
        _members?.Seal(content, ForMembers(mesh.Self, to, message)) ?? content;

    /// <summary>Decrypts content with the private network's key.</summary>
    /// <param name="content">The plaintext; absent in an open network.</param>
    /// <returns>False if the content was not encrypted with that key for this frame.</returns>
    public bool TryOpenForMembers(GossipFrame frame, out RawJson content)
    {
        content = default;
        if (_members is null || _members.TryOpen(frame.Content, ForMembers(frame.From, frame.To, frame.Message ?? frame.Id), out content))
            return true;
        HasOtherKey |= frame.Content.TryGetMember("sealed", out _);
        return false;
    }

    /// <summary>Whether a frame has arrived that was encrypted with a different network key.</summary>
    public bool HasOtherKey { get; private set; }

    private static string ForMembers(PeerId from, PeerId? to, FrameId message) => $"message\n{from}\n{to}\n{message}";

    private string Info(PeerId from, PeerId to) => $"peerpigeon-message/1\n{from}\n{to}\n{network.WireName}";

    private static byte[] AssociatedData(FrameId message) => Encoding.ASCII.GetBytes(message.ToString());
}
