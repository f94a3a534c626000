using System.Buffers;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Encodes the ids of a list. One that continues its predecessor takes one byte.</summary>
internal static class IdDelta
{
    [Flags]
    private enum Fields
    {
        None = 0,
        Sequence = 1,
        Stream = 2,
        Number = 4,
        Expires = 8,
    }

    private static readonly DurableId Start = new(Sequence: 0, Origin: default, Expires: 0);

    public static DurableId Read(ref BinaryFieldReader fields, DurableId? previous)
    {
        previous ??= Start;
        var has = (Fields)fields.ReadCount();
        long sequence = has.HasFlag(Fields.Sequence) ? fields.ReadNumber(DurableId.MaxField) : previous.Sequence + 1;
        ulong stream = has.HasFlag(Fields.Stream) ? fields.ReadFixed() : previous.Origin.Replica;
        long number = has.HasFlag(Fields.Number) ? fields.ReadNumber(DurableId.MaxField) : previous.Origin.Number + 1;
        long expires = has.HasFlag(Fields.Expires) ? fields.ReadNumber(DurableId.MaxField) : previous.Expires;
        return new(sequence, new Dot(stream, number), expires);
    }

    public static void Write(ArrayBufferWriter<byte> output, DurableId id, DurableId? previous)
    {
        previous ??= Start;
        Fields has = (id.Sequence == previous.Sequence + 1 ? Fields.None : Fields.Sequence)
            | (id.Origin.Replica == previous.Origin.Replica ? Fields.None : Fields.Stream)
            | (id.Origin.Number == previous.Origin.Number + 1 ? Fields.None : Fields.Number)
            | (id.Expires == previous.Expires ? Fields.None : Fields.Expires);
        output.WriteNumber((long)has);
        if (has.HasFlag(Fields.Sequence))
            output.WriteNumber(id.Sequence);
        if (has.HasFlag(Fields.Stream))
            output.WriteFixed(id.Origin.Replica);
        if (has.HasFlag(Fields.Number))
            output.WriteNumber(id.Origin.Number);
        if (has.HasFlag(Fields.Expires))
            output.WriteNumber(id.Expires);
    }
}
