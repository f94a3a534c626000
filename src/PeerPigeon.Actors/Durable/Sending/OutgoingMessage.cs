using System.Buffers;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>A message that this peer has enqueued for one member, from then until its history ends. Its content stays on the disk.</summary>
/// <remarks>It is also the record of finished work that has left the <see cref="WorkLog"/>, which only its deduplication key keeps.</remarks>
/// <param name="messageId">The id that applications see.</param>
/// <param name="to">The addressee's id in lower case, or the selection of such work.</param>
internal sealed class OutgoingMessage(long row, DurableId messageId, To to, string topic) : IArchivable
{
    private const int MaxTextBytes = 1024;

    public static Comparer<OutgoingMessage> ByMessageId { get; } =
        Comparer<OutgoingMessage>.Create(static (left, right) => DurableId.BySequence.Compare(left.MessageId, right.MessageId));

    public static Comparer<OutgoingMessage> InOrder { get; } =
        Comparer<OutgoingMessage>.Create(static (left, right) => DurableId.BySequence.Compare(left.Id, right.Id));

    public long Row => row;

    public RowKind Kind => this switch
    {
        { Parent: not null } => RowKind.FanOutPart,
        { CanBeRevived: true, HasBody: true } => RowKind.Kept,
        _ => RowKind.Outgoing,
    };

    public bool IsGuarded => Parent?.IsGuarded ?? (HasBody && HasSchedulingFields);

    /// <summary>The fan-out that has its content, if it is the part of one.</summary>
    public FanOut? Parent { get; set; }

    /// <summary>For a part: <see cref="MessageContent.After"/>, which the shared content cannot have.</summary>
    public DurableId? After { get; set; }

    public DurableId MessageId { get; } = messageId;

    /// <summary>The id under which it travels. A retried message gets a new one, because the addressee remembers the old outcome.</summary>
    public DurableId Id { get; set; } = messageId;

    /// <summary>It changes when a message is retried after its addressee was replaced.</summary>
    public To To { get; set; } = to;

    public bool IsWork => To.MemberId is null;

    public string Topic => topic;

    public required PeerId From { get; init; }

    /// <summary>Its body is sealed for this key. Empty once the body is erased.</summary>
    public string PublicKey { get; set; } = "";

    /// <summary>The addressee's name when it was enqueued; otherwise empty.</summary>
    public string Name { get; init; } = "";

    /// <summary>A hash of the deduplication key, the addressee and the topic; 0 if it has no key, or that was freed.</summary>
    public UInt128 KeyHash { get; set; }

    public int Size { get; set; }

    /// <summary>The size of its body, which for a part is that of its fan-out.</summary>
    public int BodySize => Parent?.Size ?? Size;

    public long EnqueuedAt { get; set; }

    public long FinishedAt { get; set; }

    /// <summary>For work: 0 for no limit. Otherwise the addressee enforces the limit.</summary>
    public int MaxAttempts { get; set; }

    /// <summary>For work: how long an attempt may run before the work is assigned again; null for no limit.</summary>
    public TimeSpan? WorkTimeout { get; private init; }

    public DeliveryTerms Terms { get; set; }

    /// <summary>Its <see cref="CallOptions.NotBefore"/>, until it has become due; otherwise 0.</summary>
    public long DueAt { get; set; }

    public bool IsScheduled => DueAt > 0 && State == QueueState.Waiting;

    /// <inheritdoc cref="Scheduling.HashOf" />
    public long OrderingKey { get; private init; }

    /// <summary>For work: the delay before its next assignment. It is unset during one.</summary>
    public RetryTime NotBefore { get; private init; }

    public PeerId? Worker { get; init; }

    /// <summary>For work: whether its worker may still be running it, although the assignment has ended.</summary>
    public bool IsSuspended { get; private init; }

    /// <summary>Its state. While it waits, this has the attempts so far, and the last failure.</summary>
    public Outcome Outcome { get; set; } = new(QueueState.Waiting);

    public QueueState State => Outcome.State;

    /// <summary>Whether its content is stored. Version 0.4.0 erased that of rejected and expired messages.</summary>
    public bool HasBody => State is QueueState.Waiting or QueueState.Dead || (CanBeRevived && PublicKey.Length > 0);

    /// <summary>Whether it has failed, and is kept to be retried or purged.</summary>
    public bool IsFailed => HasBody && State != QueueState.Waiting;

    /// <inheritdoc cref="Durable.Outcome.CanBeRevived" />
    public bool CanBeRevived => Outcome.CanBeRevived;

    /// <summary>Whether the quota may take its room.</summary>
    public bool IsEvictable => HasBody && Outcome.IsEvictable;

    /// <inheritdoc cref="MessageTimes.LifetimeOf" />
    public long Lifetime => MessageTimes.LifetimeOf(Id, EnqueuedAt);

    /// <summary>The milliseconds that were added to its expiry, because it was enqueued with a dead clock.</summary>
    public long Extension { get; set; }

    /// <summary>When it expires. See also <see cref="QueueContext.ExpiryOf"/>.</summary>
    public long Expires => Id.Expires + Extension;

    /// <inheritdoc cref="MessageTimes.SurelyOverAt" />
    public long SurelyOverAt => MessageTimes.SurelyOverAt(Expires, FinishedAt, Lifetime);

    public DateTimeOffset ExpiresAt => Extension == 0 ? Id.ExpiresAt : DateTimeOffset.FromUnixTimeMilliseconds(Expires);

    /// <summary>The forwarder's item for this message; null after the message has finished.</summary>
    public QueueItem? Item { get; set; }

    public RowPosition Position => new(Id.Sequence, row);

    /// <summary>The lane in whose part of the <see cref="OutboxWindow"/> it counts; null if it counts in none.</summary>
    public OutboxLane? Lane { get; set; }

    /// <summary>Whether it waits behind that window.</summary>
    public bool IsSpilled { get; set; }

    /// <summary>The block that has it, if it is in the <see cref="KeyArchive"/>.</summary>
    public ArchiveBlock? Block { get; set; }

    /// <summary>Its expiry, while it waits in memory.</summary>
    public Deadline? Timer { get; private set; }

    /// <summary>The key for which its body is sealed.</summary>
    public ItemKey Key => new(From, To.MemberId ?? From, Id);

    private bool HasSchedulingFields => DueAt > 0 || OrderingKey != 0;

    /// <returns>Null if it is malformed.</returns>
    public static OutgoingMessage? Read(long row, ref BinaryFieldReader fields, Func<string, string> intern)
    {
        DurableId messageId = DurableId.Read(ref fields);
        To to = fields.ReadFlag() ? To.Peer(fields.ReadPeer())
            : To.ParseGroup(fields.ReadText(MaxTextBytes));
        OutgoingMessage message = new(row, messageId, to, intern(fields.ReadText(Topics.MaxBytes)))
        {
            Id = fields.ReadFlag() ? DurableId.Read(ref fields) : messageId, From = fields.ReadPeer(),
            PublicKey = intern(fields.ReadText(MaxTextBytes)), Name = intern(fields.ReadText(MaxTextBytes)),
            KeyHash = fields.ReadFlag() ? new(fields.ReadFixed(), fields.ReadFixed()) : default, Size = fields.ReadCount(),
            EnqueuedAt = fields.ReadNumber(), FinishedAt = fields.ReadNumber(), MaxAttempts = fields.ReadCount(),
            WorkTimeout = ReadWorkTimeout(ref fields),
            NotBefore = RetryTime.Read(ref fields), Worker = fields.ReadFlag() ? fields.ReadPeer() : null, IsSuspended = fields.ReadFlag(),
            Outcome = Outcome.Read(ref fields), Terms = fields.Remaining.IsEmpty ? DeliveryTerms.Unknown : (DeliveryTerms)fields.ReadCount(),
            Extension = fields.Remaining.IsEmpty ? 0 : fields.ReadNumber(DurableId.Never),
            DueAt = fields.Remaining.IsEmpty ? 0 : fields.ReadNumber(), OrderingKey = fields.Remaining.IsEmpty ? 0 : (long)fields.ReadFixed(),
        };
        return fields.HasFailed ? null : message;
    }

    /// <summary>Reads the fields that precede those of <see cref="Read"/> in the row of a part.</summary>
    public static (long ParentRow, DurableId? After) ReadPart(ref BinaryFieldReader fields) =>
        (fields.ReadNumber(), fields.ReadFlag() ? DurableId.Read(ref fields) : null);

    public void SetTimer(Deadline? timer)
    {
        Timer?.Cancel();
        Timer = timer;
    }

    public void Write(ArrayBufferWriter<byte> output)
    {
        if (Parent is not null)
        {
            output.WriteNumber(Parent.Row);
            output.WriteFlag(After is not null);
            After?.Write(output);
        }

        MessageId.Write(output);
        output.WriteFlag(!IsWork);
        if (To.MemberId is { } addressee)
            output.WritePeer(addressee);
        else
            output.WriteText(To.Label);
        output.WriteText(topic);
        output.WriteFlag(Id != MessageId);
        if (Id != MessageId)
            Id.Write(output);
        output.WritePeer(From);
        output.WriteText(HasBody ? PublicKey : "");
        output.WriteText(Name);
        output.WriteFlag(KeyHash != 0);
        if (KeyHash != 0)
        {
            output.WriteFixed((ulong)(KeyHash >> 64));
            output.WriteFixed((ulong)(KeyHash & ulong.MaxValue));
        }

        output.WriteNumber(Size);
        output.WriteNumber(EnqueuedAt);
        output.WriteNumber(FinishedAt);
        output.WriteNumber(MaxAttempts);
        output.WriteTime(WorkTimeout ?? DurableId.MaxLifetime);
        NotBefore.Write(output);
        output.WriteFlag(Worker is not null);
        if (Worker is { } worker)
            output.WritePeer(worker);
        output.WriteFlag(IsSuspended);
        Outcome.Write(output);
        output.WriteNumber((long)Terms);
        if (Extension > 0 || HasSchedulingFields)
            output.WriteNumber(Extension);
        if (HasSchedulingFields)
            output.WriteNumber(DueAt);
        if (OrderingKey != 0)
            output.WriteFixed((ulong)OrderingKey);
    }

    // The row always has a time. One beyond the range of the option stands for no limit, and has that effect in earlier versions too.
    private static TimeSpan? ReadWorkTimeout(ref BinaryFieldReader fields)
    {
        TimeSpan stored = fields.ReadTime();
        return stored > CallOptions.MaxTimeout ? null : stored;
    }
}
