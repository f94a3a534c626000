using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Links;

/// <summary>Determines the <see cref="TrafficPurpose"/> of a text frame. Binary frames are never forwarded, so they are always own traffic.</summary>
/// <remarks>
/// An outgoing frame is already encoded, and decoding it again for each link would be too slow. Native encoders write the fields that name a frame
/// first, so only its beginning is examined, and the path at the end of a gossip frame. A peer that spells its frames differently can only move
/// their bytes to another purpose.
/// </remarks>
internal static class FramePurpose
{
    // Enough for the fields that precede the one that is looked for.
    private const int HeadBytes = 128;

    public static TrafficPurpose OfReceived(DataFrame frame, PeerId self)
    {
        if (frame.Gossip is not { } gossip)
        {
            return frame.Control is LinkControl.Records records ? OfUnicast(records.Content.Utf8.Span)
                : frame.Control is LinkControl.Transfer || IsData(frame.Kind) ? TrafficPurpose.Own
                : TrafficPurpose.Upkeep;
        }

        bool isForOthers = Subtypes.IsRouted(gossip.Subtype) && gossip.To is { } to && !to.SameBytes(self);
        return OfGossip(gossip.Subtype, isForOthers, gossip.Content.Utf8.Span);
    }

    public static TrafficPurpose OfSent(ReadOnlySpan<byte> frame)
    {
        if (SessionPacket.IsBinary(frame) || PackedFrames.IsPacked(frame))
            return TrafficPurpose.Own;
        if (TrySkip(ref frame, "{\"type\":\"pigeon\",\"kind\":\""u8))
        {
            return TrySkip(ref frame, "records\",\"content\":"u8) ? OfUnicast(frame)
                : frame.StartsWith("transfer-"u8) ? TrafficPurpose.Own
                : TrafficPurpose.Upkeep;
        }

        if (frame.StartsWith("{\"type\":\""u8) && !frame.StartsWith("{\"type\":\"gossip\""u8))
            return frame.StartsWith("{\"type\":\"dht\""u8) || frame.StartsWith("{\"type\":\"__"u8) ? TrafficPurpose.Own : TrafficPurpose.Upkeep;

        ReadOnlySpan<byte> rest = After(frame, "\"subtype\":\""u8);
        int known = Subtypes.Known.Find(rest[..Math.Max(0, rest.IndexOf((byte)'"'))]);
        return OfGossip(known < 0 ? "" : Subtypes.Known[known], isForOthers: !HasOnlyOriginInPath(frame), After(rest, "\"content\":"u8));
    }

    private static bool IsData(DataFrameKind kind) => kind is DataFrameKind.Dht or DataFrameKind.BinaryHeader
        or DataFrameKind.StreamInit or DataFrameKind.StreamChunk or DataFrameKind.StreamEnd or DataFrameKind.StreamAbort;

    // Every member needs the frames that are flooded for upkeep, so their onward copies are upkeep too.
    private static TrafficPurpose OfGossip(string subtype, bool isForOthers, ReadOnlySpan<byte> content) => subtype switch
    {
        Subtypes.Beacon or Subtypes.Member or Subtypes.Search or Subtypes.PeerAnnouncement or Subtypes.KeyExchange or Subtypes.KeyExchangeResponse
            => TrafficPurpose.Upkeep,
        _ when isForOthers => TrafficPurpose.Forwarding,
        Subtypes.Ack or Subtypes.Confirm => TrafficPurpose.Upkeep,
        Subtypes.Dht => OfUnicast(content),
        _ => TrafficPurpose.Own,
    };

    // A batch counts as its first message.
    private static TrafficPurpose OfUnicast(ReadOnlySpan<byte> content)
    {
        if (content.StartsWith("{\"kind\":\"batch\""u8))
            content = After(content, "\"messages\":["u8);
        if (!TrySkip(ref content, "{\"kind\":\""u8))
            return TrafficPurpose.Upkeep;

        bool isDocumentData = content.StartsWith("documents\""u8) && CarriesEntries(After(content, "\"step\":\""u8));
        bool isOwn = content.StartsWith("session\""u8) || isDocumentData || IsRecordCall(content);
        return isOwn ? TrafficPurpose.Own : TrafficPurpose.Upkeep;
    }

    private static bool IsRecordCall(ReadOnlySpan<byte> kind) =>
        IsExchange(kind, "store\""u8, "stored\""u8) || IsExchange(kind, "find\""u8, "found\""u8) || IsExchange(kind, "watch\""u8, "changed\""u8);

    private static bool IsExchange(ReadOnlySpan<byte> kind, ReadOnlySpan<byte> request, ReadOnlySpan<byte> reply) =>
        kind.StartsWith(request) || kind.StartsWith(reply);

    private static bool CarriesEntries(ReadOnlySpan<byte> step) =>
        step.StartsWith("entries\""u8) || step.StartsWith("changes\""u8) || step.StartsWith("fetched\""u8);

    // Each peer that forwards a frame appends its id to the path.
    private static bool HasOnlyOriginInPath(ReadOnlySpan<byte> frame)
    {
        ReadOnlySpan<byte> start = "\"path\":[\""u8;
        int at = frame.LastIndexOf(start);
        int end = at + start.Length + PeerId.TextLength + 1;
        return at >= 0 && end < frame.Length && frame[end] == ']';
    }

    private static bool TrySkip(scoped ref ReadOnlySpan<byte> text, scoped ReadOnlySpan<byte> prefix)
    {
        bool hasPrefix = text.StartsWith(prefix);
        if (hasPrefix)
            text = text[prefix.Length..];
        return hasPrefix;
    }

    // Empty if the marker is not near the beginning.
    private static ReadOnlySpan<byte> After(ReadOnlySpan<byte> text, scoped ReadOnlySpan<byte> marker) =>
        text[..Math.Min(text.Length, HeadBytes)].IndexOf(marker) is >= 0 and var at ? text[(at + marker.Length)..] : [];
}
