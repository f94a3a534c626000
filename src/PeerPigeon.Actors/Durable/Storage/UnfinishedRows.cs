using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Finds the stored messages that make no progress unless their peer runs.</summary>
internal static class UnfinishedRows
{
    /// <returns>The topic, if the row is an outgoing or incoming message that is waiting or has failed; otherwise null.</returns>
    public static string? ReadTopic(ReadOnlyMemory<byte> head)
    {
        var fields = new BinaryFieldReader(head);
        RowKind kind = RowKinds.Read(ref fields);
        if (kind == RowKind.Segment)
            return LogSegment.Read(row: 0, ref fields) is { Needed: not 0 and var needed } segment ? segment[Bits.First(needed)].Topic : null;
        if (kind == RowKind.FanOutPart)
            OutgoingMessage.ReadPart(ref fields);

        if (kind is RowKind.Outgoing or RowKind.Kept or RowKind.FanOutPart)
            return OutgoingMessage.Read(row: 0, ref fields, static text => text) is { HasBody: true } outgoing ? outgoing.Topic : null;
        if (kind is RowKind.Incoming or RowKind.FailedIncoming)
            return IncomingMessage.Read(row: 0, ref fields) is { IsHandled: false } incoming && !fields.HasFailed ? incoming.Topic : null;
        return null;
    }
}
