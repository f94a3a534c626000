using System.Buffers.Binary;
using System.Buffers.Text;
using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>A peer's description of itself in a <see cref="LanSession"/>.</summary>
internal sealed record LanHello(PeerId Peer, ImmutableArray<string> Capabilities, LanInstance Instance);

/// <summary>The credentials with which a peer opens LAN sessions.</summary>
internal sealed record LanCredentials(LanKey Network, IPeerKey Own, ISignatureVerifier Verifier);

/// <summary>An encrypted signaling session between two members in one LAN. Not thread-safe.</summary>
/// <remarks>
/// Each end first sends an ephemeral ECDH share, authenticated with the <see cref="LanKey"/>; the listener only after it has checked the dialer's.
/// Everything after that is encrypted: a hello with a signature over both shares, which proves the id, and then signals (docs/internals/protocol.md,
/// "LAN discovery").
/// </remarks>
/// <param name="connection">Carries the messages. The session owns it.</param>
/// <param name="isDialer">Whether this end opened the connection.</param>
/// <param name="credentials">The keys of this end.</param>
/// <param name="own">The hello of this end.</param>
internal sealed class LanSession(ISignalingConnection connection, bool isDialer, LanCredentials credentials, LanHello own) : IDisposable
{
    /// <summary>The largest message on the connection, in bytes.</summary>
    public const int MaxMessageBytes = 64 * 1024;

    private const byte Version = 1;
    private const int InstanceBytes = 11;

    private LinkKeyShare? _share;
    private LinkCipher? _cipher;
    private byte[] _transcript = [];

    public bool IsDialer => isDialer;

    /// <summary>The hello of the other end; null until the handshake is complete.</summary>
    public LanHello? Remote { get; private set; }

    /// <summary>Starts the handshake.</summary>
    public void Start(ISignalingReceiver receiver)
    {
        connection.Start(receiver);
        if (isDialer)
            SendShare();
    }

    /// <summary>Handles the next message of the connection.</summary>
    /// <param name="signal">The signal that it carried; null for a message of the handshake, or one that this version cannot read.</param>
    /// <returns>False if the other end has failed the handshake, or the message was tampered with. The session is then useless.</returns>
    public bool TryReceive(ReadOnlySpan<byte> message, out SignalMessage? signal)
    {
        signal = null;
        if (_cipher is null)
            return TryTakeShare(message);
        if (!_cipher.TryOpen(message, out byte[]? plaintext, out _))
            return false;
        if (Remote is null)
            return (Remote = ReadHello(plaintext)) is not null;
        signal = SignalCodec.TryDecode(plaintext, ProtocolLimits.Default, out SignalMessage? decoded, out _) ? decoded : null;
        return true;
    }

    /// <summary>Sends a signal after the handshake.</summary>
    /// <returns>Its size in bytes; 0 if it is too large, or the other end does not read. The session is then useless.</returns>
    public int TrySend(SignalKind kind, RawJson data = default) =>
        SignalCodec.Encode(SignalMessage.Create(kind, data)) is var signal && TrySeal(signal) ? signal.Length + LinkCipher.Overhead : 0;

    /// <summary>Closes the connection.</summary>
    public void Dispose()
    {
        connection.Close("");
        _share?.Dispose();
        _cipher?.Dispose();
    }

    private static string RoleOf(bool isDialer) => isDialer ? "dialer" : "listener";

    private LinkKeyShare SendShare()
    {
        _share = new();
        byte[] body = [Version, .. Base64Url.DecodeFromChars(_share.Public)];
        _transcript = [.. _transcript, .. body];
        connection.TrySend((byte[])[.. body, .. credentials.Network.Tag(RoleOf(isDialer), _transcript)]);
        return _share;
    }

    private bool TryTakeShare(ReadOnlySpan<byte> message)
    {
        if (message is not [Version, ..] || message.Length <= LanKey.TagBytes)
            return false;
        ReadOnlySpan<byte> body = message[..^LanKey.TagBytes];
        _transcript = [.. _transcript, .. body];
        if (!credentials.Network.Matches(RoleOf(!isDialer), _transcript, message[^LanKey.TagBytes..]))
            return false;

        using LinkKeyShare share = _share ?? SendShare();
        _share = null;
        byte[] context = [.. credentials.Network.Tag("session", _transcript), .. _transcript];
        return share.TryAgree(Base64Url.EncodeToString(body[1..]), context, isDialer, out _cipher) && TrySeal(WriteHello());
    }

    private bool TrySeal(byte[] plaintext)
    {
        var message = new byte[plaintext.Length + LinkCipher.Overhead];
        _cipher!.Seal(new(plaintext, IsBinary: true), message);
        return message.Length <= MaxMessageBytes && connection.TrySend(message) == SendOutcome.Sent;
    }

    private byte[] SignedBytes(bool byDialer) =>
        Encoding.ASCII.GetBytes($"peerpigeon-lan/1 {RoleOf(byDialer)} {Convert.ToHexStringLower(SHA256.HashData(_transcript))}");

    private byte[] WriteHello()
    {
        Span<byte> instance = stackalloc byte[InstanceBytes];
        BinaryPrimitives.WriteUInt64BigEndian(instance, own.Instance.Name);
        BinaryPrimitives.WriteUInt16BigEndian(instance[8..], (ushort)own.Instance.Port);
        instance[10] = (byte)own.Instance.Rank;
        var announcement = new AnnounceData(own.Peer)
        {
            Capabilities = own.Capabilities,
            Proof = new(credentials.Own.PublicKey, Base64Url.EncodeToString(credentials.Own.Sign(SignedBytes(isDialer)))),
        };
        return [.. instance, .. announcement.ToJson().Utf8.Span];
    }

    private LanHello? ReadHello(byte[] hello) =>
        hello.Length > InstanceBytes && RawJson.TryParse(hello.AsMemory(InstanceBytes), ProtocolLimits.Default, out RawJson json, out _)
        && AnnounceData.TryRead(json, out AnnounceData? data, out _) && data is { PeerId: { } peer, Proof: { } proof }
        && credentials.Verifier.TryGetId(proof.Key, out PeerId proven) && proven == peer && Base64Url.IsValid(proof.Signature)
        && credentials.Verifier.Verify(proof.Key, SignedBytes(!isDialer), Base64Url.DecodeFromChars(proof.Signature))
            ? new(peer, data.Capabilities, new(
                BinaryPrimitives.ReadUInt64BigEndian(hello), Math.Min((int)hello[10], LanInstance.MaxRank),
                BinaryPrimitives.ReadUInt16BigEndian(hello.AsSpan(8))))
            : null;
}
