using System.Buffers;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>What the head of a <see cref="LogSegment"/> says about one piece of work or one event, for all of its consumers.</summary>
/// <param name="id">The id that applications see.</param>
/// <param name="topic">Its topic.</param>
internal sealed class LogEntry(DurableId id, string topic)
{
    [Flags]
    private enum Fields
    {
        None = 0,
        Topic = 1,
        EnqueuedAt = 2,
        FinishedAt = 4,
        KeyHash = 8,
        OrderingKey = 16,
        Options = 32,
    }

    public DurableId Id => id;

    public string Topic => topic;

    /// <summary>The size of its content, as quotas count it.</summary>
    public int Size { get; set; }

    /// <summary>The time of the call that first enqueued it.</summary>
    public long EnqueuedAt { get; init; }

    /// <summary>When one of its jobs last got an outcome.</summary>
    public long FinishedAt { get; set; }

    /// <inheritdoc cref="OutgoingMessage.KeyHash" />
    public UInt128 KeyHash { get; set; }

    /// <inheritdoc cref="Scheduling.HashOf" />
    public long OrderingKey { get; init; }

    /// <summary>Its <see cref="CallOptions.NotBefore"/>; 0 if it has none.</summary>
    public long DueAt { get; init; }

    /// <summary>The sender's limit; 0 for none.</summary>
    public int MaxAttempts { get; init; }

    /// <summary>How long an attempt may run before it is assigned again; null for no limit.</summary>
    public TimeSpan? WorkTimeout { get; init; }

    public DeliveryTerms Terms { get; init; }

    /// <summary>Its encoded <see cref="MessageContent"/>, while the body of its segment is in memory. Empty if it is erased or damaged.</summary>
    public ReadOnlyMemory<byte> Content { get; set; }

    private bool HasOptions => DueAt > 0 || MaxAttempts > 0 || WorkTimeout is not null || Terms != DeliveryTerms.None;

    /// <param name="fields">The head.</param>
    /// <param name="previous">The entry before it in the head, which has the fields that it leaves out.</param>
    public static LogEntry Read(ref BinaryFieldReader fields, LogEntry? previous)
    {
        DurableId id = IdDelta.Read(ref fields, previous?.Id);
        var has = (Fields)fields.ReadCount();
        bool hasOptions = has.HasFlag(Fields.Options);
        return new(id, has.HasFlag(Fields.Topic) ? fields.ReadText(Topics.MaxBytes) : previous?.Topic ?? "")
        {
            Size = fields.ReadCount(),
            EnqueuedAt = has.HasFlag(Fields.EnqueuedAt) ? fields.ReadNumber() : previous?.EnqueuedAt ?? 0,
            FinishedAt = has.HasFlag(Fields.FinishedAt) ? fields.ReadNumber() : previous?.FinishedAt ?? 0,
            KeyHash = has.HasFlag(Fields.KeyHash) ? new(fields.ReadFixed(), fields.ReadFixed()) : default,
            OrderingKey = has.HasFlag(Fields.OrderingKey) ? (long)fields.ReadFixed() : 0,
            DueAt = hasOptions ? fields.ReadNumber() : 0,
            MaxAttempts = hasOptions ? fields.ReadCount() : 0,
            WorkTimeout = hasOptions && fields.ReadFlag() ? fields.ReadTime() : null,
            Terms = hasOptions ? (DeliveryTerms)fields.ReadCount() : DeliveryTerms.None,
        };
    }

    public void Write(ArrayBufferWriter<byte> output, LogEntry? previous)
    {
        Fields has = FieldsAfter(previous);
        IdDelta.Write(output, id, previous?.Id);
        output.WriteNumber((long)has);
        if (has.HasFlag(Fields.Topic))
            output.WriteText(topic);
        output.WriteNumber(Size);
        if (has.HasFlag(Fields.EnqueuedAt))
            output.WriteNumber(EnqueuedAt);
        if (has.HasFlag(Fields.FinishedAt))
            output.WriteNumber(FinishedAt);
        if (has.HasFlag(Fields.KeyHash))
        {
            output.WriteFixed((ulong)(KeyHash >> 64));
            output.WriteFixed((ulong)(KeyHash & ulong.MaxValue));
        }

        if (has.HasFlag(Fields.OrderingKey))
            output.WriteFixed((ulong)OrderingKey);
        if (has.HasFlag(Fields.Options))
            WriteOptions(output);
    }

    private Fields FieldsAfter(LogEntry? previous) =>
        (topic == previous?.Topic ? Fields.None : Fields.Topic)
        | (EnqueuedAt == previous?.EnqueuedAt ? Fields.None : Fields.EnqueuedAt)
        | (FinishedAt == (previous?.FinishedAt ?? 0) ? Fields.None : Fields.FinishedAt)
        | (KeyHash == 0 ? Fields.None : Fields.KeyHash)
        | (OrderingKey == 0 ? Fields.None : Fields.OrderingKey)
        | (HasOptions ? Fields.Options : Fields.None);

    private void WriteOptions(ArrayBufferWriter<byte> output)
    {
        output.WriteNumber(DueAt);
        output.WriteNumber(MaxAttempts);
        output.WriteFlag(WorkTimeout is not null);
        if (WorkTimeout is { } limit)
            output.WriteTime(limit);
        output.WriteNumber((long)Terms);
    }
}
