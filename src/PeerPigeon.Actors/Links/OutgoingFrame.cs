using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Links;

/// <summary>A frame to write to a link, or a pair of a text header and its binary frame.</summary>
/// <param name="Header">The header of a pair, or null.</param>
internal readonly record struct OutgoingFrame(byte[]? Header, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>What it takes of the link's send limit.</summary>
    public long Cost => LinkCost.Of(Bytes.Length) + (Header is null ? 0 : LinkCost.Of(Header.Length));

    /// <summary>Writes the frame, and counts its traffic.</summary>
    /// <param name="packet">The packet of a flow that this frame is, or is a fragment of.</param>
    public SendOutcome WriteTo(ILink link, MeshCounters counters, ReadOnlyMemory<byte>? packet)
    {
        ReadOnlySpan<byte> bytes = Bytes.Span;
        SendOutcome outcome = Header is null
            ? link.TrySend(new LinkFrame(Bytes, SessionPacket.IsBinary(bytes) || FrameFragments.IsFragment(bytes) || PackedFrames.IsPacked(bytes)))
            : WritePair(link, Header);
        if (outcome != SendOutcome.Sent)
            return outcome;
        int fragmentHeader = packet is not null && FrameFragments.IsFragment(bytes) ? FrameFragments.HeaderBytes : 0;
        if (fragmentHeader > 0)
            counters.Traffic.CountSent(TrafficPurpose.Upkeep, fragmentHeader);
        counters.Traffic.CountSent(
            Header is null ? FramePurpose.OfSent((packet ?? Bytes).Span) : TrafficPurpose.Own, bytes.Length + (Header?.Length ?? 0) - fragmentHeader);
        return outcome;
    }

    private SendOutcome WritePair(ILink link, byte[] header)
    {
        SendOutcome outcome = link.PendingBytes > link.SendLimit - Cost ? SendOutcome.Full : link.TrySend(new LinkFrame(header, IsBinary: false));
        if (outcome != SendOutcome.Sent || link.TrySend(new LinkFrame(Bytes, IsBinary: true)) == SendOutcome.Sent)
            return outcome;
        // A header without its frame would pair the next frame with the wrong header. The link reports its end later, when no queue is in use.
        link.Close("send queue filled between a binary header and its frame");
        return SendOutcome.Closed;
    }
}
