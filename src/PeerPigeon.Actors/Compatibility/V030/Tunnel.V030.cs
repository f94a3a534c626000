using System.Buffers.Binary;
using PeerPigeon.Protocol;
using static PeerPigeon.Protocol.SessionMessage;

namespace PeerPigeon.Actors.Internal.Transport.ByteStreams;

internal sealed partial class Tunnel
{
    /// <summary>Whether the other end has version 0.3.0, whose tunnels carry whole frames of Akka.Remote, and know only a clean end.</summary>
    public required bool IsV030 { get; init; }

    private SessionMessage? TakeFrame()
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        if (_outgoing.Take(length) == 0)
            return _isDisposed || _reset is not null ? new TunnelClose(id) : null;
        byte[] frame = GC.AllocateUninitializedArray<byte>(BinaryPrimitives.ReadInt32BigEndian(length));
        _outgoing.Take(frame);
        return new TunnelData(id, frame);
    }
}
