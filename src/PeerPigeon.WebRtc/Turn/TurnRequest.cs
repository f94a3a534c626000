namespace PeerPigeon.WebRtc;

/// <summary>A request to a TURN server that is under way.</summary>
internal sealed class TurnRequest(StunMethod method, TurnPeer? peer, uint lifetime)
{
    public StunMethod Method { get; } = method;

    public TurnPeer? Peer { get; } = peer;

    public uint Lifetime { get; } = lifetime;

    public byte[] Id { get; } = new byte[Stun.TransactionBytes];

    public bool IsSigned { get; set; }

    public int Attempts { get; set; }

    /// <summary>The last unauthenticated error response, which may be forged; 0 if there was none.</summary>
    public int UnsignedError { get; set; }

    /// <summary>How often the server asked for other credentials.</summary>
    public int Challenges { get; set; }

    public long Retransmit { get; set; }

    public long NextSendAt { get; set; }
}
