using System.Buffers;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The kinds of item that travel between the sender and the addressee of a durable message. The values are on the wire.</summary>
internal enum ItemKind
{
    Message,

    /// <summary>From the sender: the message is cancelled.</summary>
    Cancellation,

    /// <summary>From the addressee: the outcome of the message.</summary>
    Receipt,
}

/// <summary>Identifies an item. Its ids are in lower case, and a receipt is from the addressee to the sender.</summary>
internal sealed record ItemKey(PeerId From, PeerId To, DurableId Id, ItemKind Kind = ItemKind.Message)
{
    /// <summary>Cancellations and receipts are small, have no order, and must not wait behind messages.</summary>
    public bool IsNotice => Kind != ItemKind.Message;

    public FlowKey Flow => new(From, To, IsNotice);

    public static ItemKey Read(ref BinaryFieldReader fields) =>
        new(fields.ReadPeer(), fields.ReadPeer(), DurableId.Read(ref fields), (ItemKind)fields.ReadNumber((long)ItemKind.Receipt));

    public void Write(ArrayBufferWriter<byte> output)
    {
        output.WritePeer(From);
        output.WritePeer(To);
        Id.Write(output);
        output.WriteNumber((long)Kind);
    }
}

/// <summary>Identifies the messages, or the notices, from one member to another.</summary>
internal readonly record struct FlowKey(PeerId From, PeerId To, bool IsNotices);
