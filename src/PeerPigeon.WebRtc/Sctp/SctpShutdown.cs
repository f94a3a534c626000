using System.Buffers.Binary;

namespace PeerPigeon.WebRtc;

/// <summary>The graceful SCTP shutdown: SHUTDOWN, SHUTDOWN-ACK and SHUTDOWN-COMPLETE, once all data is acknowledged.</summary>
internal sealed class SctpShutdown(SctpOptions options, AssociationContext context, ControlQueue control)
{
    private readonly RetryTimer _retry = new(options, context);

    public long Deadline => _retry.Deadline;

    /// <summary>Whether SHUTDOWN or SHUTDOWN-ACK has to go out.</summary>
    public bool IsPending { get; private set; }

    /// <summary>Starts a local shutdown. Queued data is sent first.</summary>
    /// <param name="now">Microseconds.</param>
    /// <param name="isDrained">Whether nothing is queued or unacknowledged.</param>
    public void Begin(long now, bool isDrained)
    {
        if (context.State == SctpState.Established)
        {
            context.State = SctpState.ShutdownPending;
            Continue(now, isDrained);
        }
        else if (context.IsOpening)
        {
            context.End(null);
        }
    }

    /// <summary>Advances a pending shutdown once all local data is acknowledged.</summary>
    public void Continue(long now, bool isDrained)
    {
        if (!isDrained)
            return;
        if (context.State == SctpState.ShutdownReceived)
            Send(now, SctpState.ShutdownAckSent);
        else if (context.State == SctpState.ShutdownPending)
            Send(now, SctpState.ShutdownSent);
    }

    public void OnDeadline(long now) => IsPending = _retry.Retry(now);

    public void Stop() => _retry.Stop();

    /// <summary>Schedules SHUTDOWN again, to acknowledge data that arrived after it.</summary>
    public void Repeat() => IsPending = true;

    /// <summary>Handles the peer's SHUTDOWN.</summary>
    public void OnShutdown(long now, bool isDrained)
    {
        if (context.State == SctpState.ShutdownSent)
            Send(now, SctpState.ShutdownAckSent);
        else if (context.State is SctpState.Established or SctpState.ShutdownPending)
            context.State = SctpState.ShutdownReceived;
        Continue(now, isDrained);
    }

    public void OnShutdownAck()
    {
        if (context.State is not (SctpState.ShutdownSent or SctpState.ShutdownAckSent))
            return;
        Span<byte> packet = stackalloc byte[16];
        var writer = new PacketWriter(packet, context.Peer.Tag, options.RemotePort);
        writer.Chunk(ChunkType.ShutdownComplete, 0, 0);
        control.AddPacket(packet[..writer.Finish(withChecksum: true)]);
        context.End(null);
    }

    public void OnShutdownComplete()
    {
        if (context.State == SctpState.ShutdownAckSent)
            context.End(null);
    }

    /// <summary>Writes the pending SHUTDOWN or SHUTDOWN-ACK.</summary>
    /// <param name="received">The cumulative TSN.</param>
    /// <param name="writer">The packet being built.</param>
    public void Write(uint received, ref PacketWriter writer)
    {
        IsPending = false;
        if (context.State == SctpState.ShutdownSent)
            BinaryPrimitives.WriteUInt32BigEndian(writer.Chunk(ChunkType.Shutdown, 0, 4), received);
        else
            writer.Chunk(ChunkType.ShutdownAck, 0, 0);
    }

    private void Send(long now, SctpState state)
    {
        context.State = state;
        IsPending = true;
        _retry.Arm(now);
    }
}
