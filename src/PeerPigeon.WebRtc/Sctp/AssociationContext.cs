using System.Buffers.Binary;
using System.Text;
using System.Text.Unicode;

namespace PeerPigeon.WebRtc;

/// <summary>The state that all parts of an SCTP association share: its <see cref="SctpState"/>, the peer's parameters, and the abort logic.</summary>
/// <param name="options">Limits and times.</param>
/// <param name="control">Queues the ABORT packet.</param>
/// <param name="ended">Releases the association's resources and reports the reason to its owner. Called once.</param>
internal sealed class AssociationContext(SctpOptions options, ControlQueue control, Action<string?> ended)
{
    private const int MaxReasonBytes = 128;

    private SctpPeer _peer;

    public SctpState State { get; set; }

    /// <summary>Whether it has ended. Then it never begins again.</summary>
    public bool IsOver { get; private set; }

    /// <summary>Whether the handshake is still to be done, or has not begun.</summary>
    public bool IsOpening => State is SctpState.Closed or SctpState.CookieWait or SctpState.CookieEchoed;

    /// <summary>Whether data may still go out.</summary>
    public bool IsOpen => State is SctpState.Established or SctpState.ShutdownPending or SctpState.ShutdownReceived;

    /// <summary>Whether messages may be queued.</summary>
    public bool AcceptsMessages => !IsOver && (IsOpening || State == SctpState.Established);

    /// <summary>The other side; its tag is 0 until it is known.</summary>
    public ref readonly SctpPeer Peer => ref _peer;

    public void SetPeer(in SctpPeer peer) => _peer = peer;

    /// <summary>Aborts the association because of a protocol violation by the peer.</summary>
    public void AbortForViolation(string what) => Abort(ErrorCause.ProtocolViolation, what, $"the other side violated the protocol: {what}");

    /// <summary>Ends the association immediately and sends ABORT.</summary>
    /// <param name="cause">One of <see cref="ErrorCause"/>.</param>
    /// <param name="reason">The text sent to the peer.</param>
    /// <param name="failure">The reason reported to the owner; null if the owner requested the abort.</param>
    public void Abort(ushort cause, string reason, string? failure)
    {
        if (IsOver)
            return;
        if (_peer.Tag != 0)
        {
            Span<byte> text = stackalloc byte[MaxReasonBytes];
            Utf8.FromUtf16(reason, text, out _, out int length);      // as many whole characters as fit
            Span<byte> packet = stackalloc byte[MaxReasonBytes + 32];
            var writer = new PacketWriter(packet, _peer.Tag, options.RemotePort);
            Span<byte> body = writer.Chunk(ChunkType.Abort, 0, 4 + length);
            BinaryPrimitives.WriteUInt16BigEndian(body, cause);
            BinaryPrimitives.WriteUInt16BigEndian(body[2..], (ushort)(4 + length));
            text[..length].CopyTo(body[4..]);
            control.AddPacket(packet[..writer.Finish(withChecksum: true)]);
        }

        End(failure);
    }

    /// <summary>The other side aborted.</summary>
    public void OnAbort(ReadOnlySpan<byte> body)
    {
        string failure = "the other side aborted";
        if (body.Length >= 4)
        {
            int cause = BinaryPrimitives.ReadUInt16BigEndian(body);
            failure += $" (cause {cause})";
            if (cause is ErrorCause.UserAbort or ErrorCause.ProtocolViolation && body.Length > 4)
                failure += ": " + Encoding.UTF8.GetString(body[4..Math.Min(body.Length, 4 + MaxReasonBytes)]);
        }

        End(failure);
    }

    /// <summary>Ends the association without sending anything.</summary>
    /// <param name="failure">The failure reason; null after a graceful or local close.</param>
    public void End(string? failure)
    {
        if (IsOver)
            return;
        IsOver = true;
        State = SctpState.Closed;
        ended(failure);
    }
}
