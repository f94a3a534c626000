using System.Buffers;
using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>A message that waits on this peer's disk for its receiver. Its content stays on the disk.</summary>
internal sealed class IncomingMessage(long row, ItemKey key, string topic, int size) : IJournaled
{
    public const int MaxCustodians = 8;

    public static Comparer<IncomingMessage> InOrder { get; } =
        Comparer<IncomingMessage>.Create(static (left, right) => DurableId.BySequence.Compare(left.Key.Id, right.Key.Id));

    public long Row => row;

    public RowKind Kind => Failure is null ? RowKind.Incoming : RowKind.FailedIncoming;

    public ItemKey Key => key;

    public string Topic => topic;

    public int Size { get; set; } = size;

    public bool IsStrict { get; init; }

    public long StoredAt { get; init; }

    /// <summary>When it expires, in <see cref="QueueContext.Steady"/> time.</summary>
    public long Deadline { get; set; }

    /// <summary>Includes the attempt that is running, so that a message that crashes the process reaches its limit too.</summary>
    public int Attempts { get; set; }

    /// <summary>The delay that the receiver has asked for, if any.</summary>
    public RetryTime NotBefore { get; set; }

    /// <summary>Whether it was cancelled during an attempt, which may still succeed.</summary>
    public bool IsCancelled { get; set; }

    /// <summary>Whether its content has stayed with its holders, because its topic is blocked. The row only keeps its place in the order.</summary>
    public bool IsDeferred { get; set; }

    /// <summary>For a deferred message, when a holder was last asked for its content in answer to an offer.</summary>
    public MonotonicTime? WantedAt { get; set; }

    /// <summary>For a deferred message, the requests that its sender has not answered.</summary>
    public int Requests { get; set; }

    /// <summary>Whether it is one of the <see cref="HandledMessages"/>.</summary>
    public bool IsHandled { get; set; }

    /// <summary>Set while it is one of the <see cref="KeptMessages"/>.</summary>
    public Outcome? Failure { get; set; }

    /// <summary>Whether it is one of the <see cref="PredecessorMessages"/>, whose topic cannot be read here.</summary>
    public bool IsForPredecessor => Failure is not null && topic.Length == 0;

    /// <summary>Its content from its arrival until its first attempt, if it is small and few messages wait.</summary>
    public OpenedMessage? Opened { get; set; }

    /// <summary>Its content, during an attempt.</summary>
    public DeliveryItem? Item { get; set; }

    /// <summary>The attempt limit that applies to the latest attempt, or 0.</summary>
    public int AttemptLimit { get; set; }

    public bool IsPaused { get; set; }

    /// <summary>Whether it was stored in the reserve of a full disk.</summary>
    public bool UsesReserve { get; set; }

    public RowPosition Position => new(key.Id.Sequence, row);

    /// <summary>Whether it is in the <see cref="InboxTails"/> of its sender.</summary>
    public bool IsSpilled { get; set; }

    public bool IsRemoved { get; set; }

    public int ReportedAttempts { get; set; }

    public string Reason { get; set; } = "";

    /// <summary>The custodians that keep a copy until they learn the outcome.</summary>
    public ImmutableArray<PeerId> Custodians { get; set; } = [];

    public Deadline? Timer { get; set; }

    public static IncomingMessage Read(long row, ref BinaryFieldReader fields) =>
        new(row, ItemKey.Read(ref fields), fields.ReadText(Topics.MaxBytes), fields.ReadCount())
        {
            IsStrict = fields.ReadFlag(), StoredAt = fields.ReadNumber(), Deadline = fields.ReadNumber(), Attempts = fields.ReadCount(),
            NotBefore = RetryTime.Read(ref fields), IsCancelled = ReadAfterUnusedFlag(ref fields),

            // The rows of version 0.4.0 end here.
            IsDeferred = !fields.Remaining.IsEmpty && fields.ReadFlag(), IsHandled = !fields.Remaining.IsEmpty && fields.ReadFlag(),
            Failure = fields.Remaining.IsEmpty ? null : Outcome.Read(ref fields),
        };

    public void Write(ArrayBufferWriter<byte> output)
    {
        key.Write(output);
        output.WriteText(topic);
        output.WriteNumber(Size);
        output.WriteFlag(IsStrict);
        output.WriteNumber(StoredAt);
        output.WriteNumber(Deadline);
        output.WriteNumber(Attempts);
        NotBefore.Write(output);
        output.WriteFlag(false);      // unused
        output.WriteFlag(IsCancelled);
        output.WriteFlag(IsDeferred);
        output.WriteFlag(IsHandled);
        Failure?.Write(output);
    }

    private static bool ReadAfterUnusedFlag(ref BinaryFieldReader fields)
    {
        fields.ReadFlag();
        return fields.ReadFlag();
    }
}
