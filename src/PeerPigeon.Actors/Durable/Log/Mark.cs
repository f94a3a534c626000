using System.Buffers;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The facts of a <see cref="Job"/> that does not simply wait for its first attempt, run it, or succeed in it.</summary>
/// <remarks>A time or number of 0 is unset, so that the entry's applies.</remarks>
internal sealed record Mark
{
    /// <summary>Its state. While it waits, this has the attempts so far, and the last failure.</summary>
    public required Outcome Outcome { get; set; }

    public WorkerLoss Loss { get; set; }

    /// <summary>Whether its worker may still be running it, although the assignment has ended.</summary>
    public bool IsSuspended { get; set; }

    /// <summary>The delay before its next assignment. It is unset during one.</summary>
    public RetryTime NotBefore { get; set; }

    /// <summary>The end of that delay in <see cref="QueueContext.Steady"/> time. Each start computes it again.</summary>
    public long WakesAt { get; set; }

    /// <summary>The lower of the sender's and the receiver's attempt limits.</summary>
    public int MaxAttempts { get; set; }

    /// <summary>Its place in the order, once it has been retried or has become due.</summary>
    public long Rank { get; set; }

    /// <summary>When it took that place.</summary>
    public long EnqueuedAt { get; set; }

    public long FinishedAt { get; set; }

    /// <inheritdoc cref="OutgoingMessage.Extension" />
    public long Extension { get; set; }

    /// <summary>The id under which a retried job travels, because its workers remember the old outcome.</summary>
    public DurableId? RetryId { get; set; }

    /// <summary>The id of a part, if it does not follow from that of its event.</summary>
    public DurableId? PartId { get; init; }

    /// <summary>The ordering key of a part, if it does not follow from that of its event.</summary>
    public long OrderingKey { get; init; }

    public static Mark Read(ref BinaryFieldReader fields) => new()
    {
        Outcome = Outcome.Read(ref fields),
        Loss = (WorkerLoss)fields.ReadNumber((long)WorkerLoss.Culprit),
        IsSuspended = fields.ReadFlag(),
        NotBefore = RetryTime.Read(ref fields),
        WakesAt = fields.ReadNumber(),
        MaxAttempts = fields.ReadCount(),
        Rank = fields.ReadNumber(DurableId.MaxField),
        EnqueuedAt = fields.ReadNumber(),
        FinishedAt = fields.ReadNumber(),
        Extension = fields.ReadNumber(DurableId.Never),
        RetryId = fields.ReadFlag() ? DurableId.Read(ref fields) : null,
        PartId = fields.ReadFlag() ? DurableId.Read(ref fields) : null,
        OrderingKey = fields.ReadFlag() ? (long)fields.ReadFixed() : 0,
    };

    public void Write(ArrayBufferWriter<byte> output)
    {
        Outcome.Write(output);
        output.WriteNumber((long)Loss);
        output.WriteFlag(IsSuspended);
        NotBefore.Write(output);
        output.WriteNumber(WakesAt);
        output.WriteNumber(MaxAttempts);
        output.WriteNumber(Rank);
        output.WriteNumber(EnqueuedAt);
        output.WriteNumber(FinishedAt);
        output.WriteNumber(Extension);
        output.WriteFlag(RetryId is not null);
        RetryId?.Write(output);
        output.WriteFlag(PartId is not null);
        PartId?.Write(output);
        output.WriteFlag(OrderingKey != 0);
        if (OrderingKey != 0)
            output.WriteFixed((ulong)OrderingKey);
    }
}

/// <summary>How often in a row a job has ended with its worker. The values are stored.</summary>
internal enum WorkerLoss
{
    None,
    Once,
    Twice,

    /// <summary>It has lost a worker whose only suspect it was.</summary>
    Culprit,
}
