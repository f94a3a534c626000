using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>The first text frame in each direction of a direct link. It carries both peer ids, the network and the one-time token.</summary>
/// <remarks>
/// {"type":"pigeon-hello","role":"caller","token":…,"nonce":…,"from":…,"to":…,"network":…,"key":…,"signature":…}.
/// The caller chooses the nonce and the listener signs it too, which prevents replay of an old hello.
/// Key and signature are present only if the id is the hash of the key. In that case an ECDH key share may follow: <see cref="LinkKeyShare"/>.
/// An on-path attacker cannot strip the shares: the caller signs a nonce that announces one, and a listener that supports shares then signs the form
/// that includes its own.
/// </remarks>
internal sealed record DirectHello(
    string Role, string Token, string Nonce, PeerId From, PeerId To, NetworkName Network, string? Key, string? Signature)
{
    /// <summary>The sender's ephemeral ECDH public key; null if the sender does not encrypt the link.</summary>
    public string? Share { get; private init; }

    /// <summary>
    /// The caller's signature over <see cref="KeyShareSignedBytes"/>, in addition to the one that all versions check. A listener sends only one signature.
    /// </summary>
    public string? ShareSignature { get; private init; }

    /// <summary>In a private network, the sender's proof of membership, computed over <see cref="KeyShareSignedBytes"/>.</summary>
    public string? Member { get; private init; }

    /// <summary>Whether the caller's nonce announces a key share.</summary>
    public bool AnnouncesShare => Nonce.StartsWith(KeyShareNoncePrefix, StringComparison.Ordinal);

    public const int MaxBytes = 4096;
    public const string Caller = "caller";
    public const string Listener = "listener";

    /// <summary>The nonce prefix of a caller that sends a key share.</summary>
    public const string KeyShareNoncePrefix = "seal1-";

    private const string TypeName = "pigeon-hello";
    private static readonly ProtocolLimits Limits = new() { MaxMessageBytes = MaxBytes, MaxDepth = 2 };

    public static DirectHello Of(LinkHandshake handshake, string role, string token, string nonce)
    {
        var hello = new DirectHello(role, token, nonce, handshake.Local, handshake.Remote, handshake.Network, null, null);
        return handshake.Key is { } key && key.Id == handshake.Local
            ? hello with { Key = key.PublicKey, Signature = Base64Url.EncodeToString(key.Sign(hello.SignedBytes())) }
            : hello;
    }

    /// <summary>Returns this hello with a signed key share, or unchanged if it has no proof of identity.</summary>
    /// <param name="share">The local <see cref="LinkKeyShare.Public"/>.</param>
    /// <param name="callerShare">The caller's share, if this is the listener's hello.</param>
    public DirectHello WithKeyShare(IPeerKey? key, string share, string? callerShare)
    {
        if (key is null || Key is null)
            return this;
        DirectHello hello = this with { Share = share };
        string signature = Base64Url.EncodeToString(key.Sign(hello.KeyShareSignedBytes(callerShare)));
        return Role == Caller ? hello with { ShareSignature = signature } : hello with { Signature = signature };
    }

    /// <summary>Returns this hello with the membership proof that a private network requires.</summary>
    /// <param name="members">Creates the proof; null for an open network.</param>
    /// <param name="callerShare">The caller's share, if this is the listener's hello.</param>
    public DirectHello WithMembershipProof(NetworkCipher? members, string? callerShare) =>
        members is null ? this : this with { Member = Base64Url.EncodeToString(members.Prove(KeyShareSignedBytes(callerShare))) };

    /// <summary>Whether the sender is allowed in the network.</summary>
    /// <param name="members">Verifies the proof; null for an open network.</param>
    /// <param name="callerShare">The caller's share, if this is the listener's hello.</param>
    public bool HasValidMembershipProof(NetworkCipher? members, string? callerShare) =>
        members is null
        || (AnnouncesShare && Share is not null && TryDecode(Member, out byte[]? proof) && members.IsProven(KeyShareSignedBytes(callerShare), proof));

    /// <summary>Whether the key share is signed by the caller's key.</summary>
    public bool HasValidShareSignature(ISignatureVerifier verifier) =>
        Key is not null && Share is not null && TryDecode(ShareSignature, out byte[]? signature)
        && verifier.Verify(Key, KeyShareSignedBytes(callerShare: null), signature);

    /// <summary>The bytes that the share signature covers: the hello and all key shares sent so far.</summary>
    public byte[] KeyShareSignedBytes(string? callerShare) =>
        Encoding.UTF8.GetBytes($"peerpigeon-direct-seal/1\n{Role}\n{Token}\n{Nonce}\n{From}\n{To}\n{Network.WireName}\n{Share}\n{callerShare}");

    /// <summary>Validates the hello against the expected handshake, and verifies its proof of identity.</summary>
    /// <param name="handshake">The expected peers and network.</param>
    /// <param name="role">The expected role of the sender.</param>
    /// <param name="nonce">The caller's nonce, if this is the listener's hello.</param>
    /// <param name="isProven">Whether the sender proved its id.</param>
    /// <param name="callerShare">The caller's share, if this is the listener's hello; null if the caller sent none.</param>
    /// <returns>Null if the hello is valid, otherwise the refusal reason.</returns>
    public DirectRefusal? Check(
        LinkHandshake handshake, string role, string token, string? nonce, ISignatureVerifier verifier, out bool isProven, string? callerShare = null)
    {
        isProven = false;
        if (Role != role || (nonce is not null && Nonce != nonce))
            return DirectRefusal.MalformedHello;
        if (Token != token)
            return DirectRefusal.WrongToken;
        if (From != handshake.Remote || To != handshake.Local)
            return DirectRefusal.WrongPeer;
        if (Network != handshake.Network)
            return DirectRefusal.WrongNetwork;
        if (Key is null && Signature is null)
            return handshake.RequireProof ? DirectRefusal.MissingProof : null;
        isProven = verifier.TryGetId(Key, out PeerId id) && id == From && TryDecode(Signature, out byte[]? signature)
            && verifier.Verify(Key, callerShare is not null && Share is not null ? KeyShareSignedBytes(callerShare) : SignedBytes(), signature);
        return isProven ? null : DirectRefusal.WrongProof;
    }

    public byte[] Encode()
    {
        var hello = new JObject
        {
            ["type"] = TypeName,
            ["role"] = Role,
            ["token"] = Token,
            ["nonce"] = Nonce,
            ["from"] = From.ToString(),
            ["to"] = To.ToString(),
            ["network"] = Network.WireName,
        };
        if (Key is not null)
        {
            hello["key"] = Key;
            hello["signature"] = Signature;
        }

        if (Share is not null)
        {
            hello["share"] = Share;
            if (ShareSignature is not null)
                hello["shareSignature"] = ShareSignature;
        }

        if (Member is not null)
            hello["member"] = Member;
        return RawJson.From(hello).Utf8.ToArray();
    }

    public static bool TryRead(ReadOnlyMemory<byte> utf8, [NotNullWhen(true)] out DirectHello? hello)
    {
        hello = null;
        if (!RawJson.TryParse(utf8, Limits, out RawJson raw, out _) || raw.Kind != RawJsonKind.Object || raw.StringField("type") != TypeName)
            return false;
        if (raw.StringField("role") is not { } role || raw.StringField("token") is not { } token
            || raw.StringField("nonce") is not { Length: >= ProtocolLimits.MinTokenLength and <= ProtocolLimits.MaxTokenLength } nonce
            || !Base64Url.IsValid(nonce)
            || !PeerId.TryParse(raw.StringField("from"), out PeerId from) || !PeerId.TryParse(raw.StringField("to"), out PeerId to)
            || raw.StringField("network") is not { } name || !NetworkName.TryParse(name, out NetworkName network, out _))
            return false;
        hello = new(role, token, nonce, from, to, network, raw.StringField("key"), raw.StringField("signature"))
        {
            Share = raw.StringField("share"), ShareSignature = raw.StringField("shareSignature"), Member = raw.StringField("member"),
        };
        return true;
    }

    // Only the nonce could contain a line feed, and TryRead rejects that, so different hellos never sign the same bytes.
    private byte[] SignedBytes() => Encoding.UTF8.GetBytes($"peerpigeon-direct-hello/1\n{Role}\n{Token}\n{Nonce}\n{From}\n{To}\n{Network.WireName}");

    private static bool TryDecode(string? text, [NotNullWhen(true)] out byte[]? bytes)
    {
        bytes = text is { Length: <= ProtocolLimits.MaxKeyLength } && Base64Url.IsValid(text) ? Base64Url.DecodeFromChars(text) : null;
        return bytes is not null;
    }
}
