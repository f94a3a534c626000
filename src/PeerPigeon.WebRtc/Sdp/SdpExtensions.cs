namespace PeerPigeon.WebRtc;

/// <summary>
/// The extensions that a description offers beyond standard WebRTC. Other stacks ignore these attributes, and an answer has them only if the offer
/// did.
/// </summary>
/// <remarks>
/// <c>a=x-pigeon-roaming</c> turns on <see cref="IceAgent.IsRoaming"/>. <c>a=x-pigeon-sctp-init</c> carries the body of our SCTP INIT, which
/// saves the two round trips of the SCTP handshake. Its cookie defends against forged addresses, and DTLS already does that.
/// <c>a=x-pigeon-keepalive</c> replaces consent checks and SCTP heartbeats with one <see cref="IceKeepAlive"/>.
/// </remarks>
/// <param name="SctpInit">The body of our INIT chunk.</param>
internal sealed record SdpExtensions(ReadOnlyMemory<byte> SctpInit)
{
    public const string RoamingAttribute = "x-pigeon-roaming";
    public const string KeepAliveAttribute = "x-pigeon-keepalive";
    public const string SctpInitAttribute = "x-pigeon-sctp-init";

    private const int MaxSctpInitBytes = 256;

    /// <summary>Whether to write <see cref="KeepAliveAttribute"/>.</summary>
    public bool HasKeepAlive { get; init; } = true;

    public static bool TryReadSctpInit(ReadOnlySpan<char> base64, out SctpPeer peer)
    {
        Span<byte> body = stackalloc byte[MaxSctpInitBytes];
        peer = default;
        if (!Convert.TryFromBase64Chars(base64, body, out int length) || !InitChunk.TryRead(body[..length], out InitChunk init))
            return false;
        peer = init.Peer;
        return true;
    }
}
