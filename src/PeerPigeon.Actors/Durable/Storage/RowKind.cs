using System.Buffers;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The first field of a row's head. The values are stored.</summary>
internal enum RowKind
{
    Outgoing = 1,
    Incoming = 2,
    Held = 3,
    Outcomes = 4,
    FanOut = 5,

    /// <summary>An outgoing message without a body of its own.</summary>
    FanOutPart = 6,

    /// <summary>A rejected or expired message with its content.</summary>
    Kept = 7,

    /// <summary>An incoming message that has failed, and whose sender may no longer have it.</summary>
    FailedIncoming = 8,

    /// <summary>A prefix of another kind, for an event, and for a message that is scheduled or has an ordering key.</summary>
    Guarded = 9,

    /// <summary>One topic of a durable subscriber, or its deletion.</summary>
    Registration = 10,

    /// <summary>Up to 64 pieces of work or events.</summary>
    Segment = 11,

    /// <summary>One topic of a subscriber that a room expects.</summary>
    ExpectedSubscriber = 12,
}

internal static class RowKinds
{
    /// <summary>Reads the kind of a head, and skips the prefix <see cref="RowKind.Guarded"/>.</summary>
    public static RowKind Read(ref BinaryFieldReader fields)
    {
        var kind = (RowKind)fields.ReadCount();
        return kind == RowKind.Guarded ? (RowKind)fields.ReadCount() : kind;
    }
}

/// <summary>An object that is stored as the head of a row. It is encoded when its commit starts.</summary>
internal interface IJournaled
{
    long Row { get; }

    RowKind Kind { get; }

    /// <inheritdoc cref="RowKind.Guarded" />
    bool IsGuarded => false;

    void Write(ArrayBufferWriter<byte> output);
}
