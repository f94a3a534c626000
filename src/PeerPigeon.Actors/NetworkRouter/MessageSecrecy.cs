using System.Text;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>Encrypts messages of ours for their addressees or for all members of a private network, and opens those for us.</summary>
/// <remarks>Each is bound to sender, addressee, network and message id, so nobody can tell it on in another's name or another place.</remarks>
internal sealed class MessageSecrecy(MeshContext mesh, NetworkName network, Neighbours neighbours, BrowserKeys browsers, IActorClock clock)
{
    private readonly NetworkCipher? _members = mesh.Ports.Networks?.Find(network);

    /// <summary>Whether nothing is said or heard here that is not encrypted.</summary>
    public bool IsPrivate => _members is not null;

    /// <summary>Whether the peer has announced a key, and signed that.</summary>
    public bool HasKey(PeerId peer) => mesh.Ports.PeerKeys.Encryption.Find(peer) is not null;

    /// <summary>Whether the peer only takes encrypted messages from us.</summary>
    public bool IsWanted(PeerId to) =>
        mesh.Ports.Cipher is not null && (HasKey(to) || neighbours.Find(to) is { OpensMessages: true });

    /// <summary>Whether the peer is known to open no encrypted message.</summary>
    public bool IsImpossible(PeerId to) => mesh.Ports.Cipher is null
        || (!HasKey(to) && neighbours.Find(to) is { OpensMessages: false } link && (link.IsNative || link.IsGreeted(clock.Now)));

    /// <summary>The content as it is sent.</summary>
    /// <returns>Null: the peer has not announced its key yet, or none that is one.</returns>
    public RawJson? Seal(PeerId to, FrameId message, RawJson content) => mesh.Ports.PeerKeys.Encryption.Use(to) is { } key
        ? mesh.Ports.Cipher!.Seal(key, Info(mesh.Self, to), content.Utf8.Span, Bound(message), clock.Now)?.Encode()
        : null;

    /// <summary>Whether a legacy peer can open what 1.1.3's encryption hides.</summary>
    public bool HasLegacyKey(PeerId to) => browsers.HasKey(to);

    /// <summary>The content as 1.1.3 encrypts it.</summary>
    /// <returns>Null: the peer has told no key.</returns>
    public RawJson? SealForLegacy(PeerId to, RawJson content) => browsers.Seal(to, content);

    /// <summary>Opens what a legacy peer encrypted for us.</summary>
    public bool TryOpenFromBrowser(GossipFrame frame, out RawJson content) => browsers.TryOpen(frame.Content, out content);

    /// <summary>Opens a message that was encrypted for us.</summary>
    /// <returns>False: that is not possible.</returns>
    public bool TryOpen(GossipFrame frame, SealedContent sealedContent, out RawJson content)
    {
        content = default;
        return mesh.Ports.Cipher is { } cipher
            && cipher.TryOpen(sealedContent, Info(frame.From, mesh.Self), Bound(frame.Message ?? frame.Id), out byte[]? opened)
            && RawJson.TryParse(opened, ProtocolLimits.Default, out content, out _);
    }

    /// <summary>The content as every member can read it, and nobody else; in an open network as it is.</summary>
    /// <param name="message">Which message it is.</param>
    /// <param name="to">Its addressee; null: all.</param>
    /// <param name="content">What is said.</param>
    public RawJson SealForMembers(FrameId message, PeerId? to, RawJson content) =>
        _members?.Seal(content, ForMembers(mesh.Self, to, message)) ?? content;

    /// <summary>Opens what a member said.</summary>
    /// <param name="frame">What came.</param>
    /// <param name="content">What was said; absent in an open network.</param>
    /// <returns>False: no member said it, or not this way.</returns>
    public bool TryOpenForMembers(GossipFrame frame, out RawJson content)
    {
        content = default;
        if (_members is null || _members.TryOpen(frame.Content, ForMembers(frame.From, frame.To, frame.Message ?? frame.Id), out content))
            return true;
        HasOtherKey |= frame.Content.TryGetMember("sealed", out _);
        return false;
    }

    /// <summary>Whether something came that was encrypted with another key of the network.</summary>
    public bool HasOtherKey { get; private set; }

    private static string ForMembers(PeerId from, PeerId? to, FrameId message) => $"message\n{from}\n{to}\n{message}";

    private string Info(PeerId from, PeerId to) => $"peerpigeon-message/1\n{from}\n{to}\n{network.WireName}";

    private static byte[] Bound(FrameId message) => Encoding.ASCII.GetBytes(message.ToString());
}
