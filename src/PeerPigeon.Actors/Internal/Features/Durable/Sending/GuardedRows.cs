using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Finds the stored messages that a downgrade would strand.</summary>
internal static class GuardedRows
{
    /// <returns>The message, if its row is <see cref="RowKind.Guarded"/> and it is waiting or has failed; otherwise null.</returns>
    public static OutgoingMessage? ReadUnfinished(ReadOnlyMemory<byte> head)
    {
        var fields = new BinaryFieldReader(head);
        if ((RowKind)fields.ReadCount() != RowKind.Guarded)
            return null;
        var kind = (RowKind)fields.ReadCount();
        if (kind == RowKind.FanOut)
            return null;
        if (kind == RowKind.FanOutPart)
            OutgoingMessage.ReadPart(ref fields);
        return OutgoingMessage.Read(row: 0, ref fields, static text => text) is { HasBody: true } message ? message : null;
    }
}
