using System.Buffers;
using System.Collections.Immutable;
using System.Text;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The content of a durable message, which only its sender and its addressee can read.</summary>
/// <param name="MessageId">The id that applications see. A dead letter that is retried travels under a new one.</param>
/// <param name="FromName">The name that the sender claims.</param>
/// <param name="Payload">The application's message.</param>
internal sealed record MessageContent(DurableId MessageId, string? FromName, TopicPayload Payload)
{
    private const int MaxNameBytes = 512;

    /// <summary>The last message to the same addressee that was waiting when this one was enqueued.</summary>
    public DurableId? After { get; init; }

    /// <summary>0 for no limit.</summary>
    public int MaxAttempts { get; init; }

    public bool IsStrict { get; init; }

    /// <summary>The <see cref="CallOptions.WorkTimeout"/>, if the sender has set one that cancels the handler.</summary>
    public TimeSpan? TimeLimit => MessageMetadata.TimeLimitOf(Payload);

    public DeliveryTerms Terms =>
        (IsStrict ? DeliveryTerms.Strict : DeliveryTerms.None) | (TimeLimit is null ? DeliveryTerms.None : DeliveryTerms.TimeLimit);

    /// <param name="bytes">Its payload stays in them.</param>
    /// <param name="previous">A message whose topic, name and headers it probably has, which need no second check.</param>
    /// <returns>Null if it is absent or malformed.</returns>
    public static MessageContent? Read(ReadOnlyMemory<byte> bytes, MessageContent? previous = null)
    {
        var fields = new BinaryFieldReader(bytes);
        DurableId id = DurableId.Read(ref fields);
        DurableId? after = fields.ReadFlag() ? DurableId.Read(ref fields) : null;
        int maxAttempts = fields.ReadCount();
        bool isStrict = fields.ReadFlag();
        string name = fields.ReadText(MaxNameBytes, previous?.FromName ?? "");
        ImmutableSortedDictionary<string, string>? headers =
            fields.ReadFlag() ? MessageHeaders.Read(ref fields, previous?.Payload.Headers ?? MessageHeaders.None) : MessageHeaders.None;
        TopicPayload payload = TopicPayload.ReadShared(ref fields, previous?.Payload.Topic ?? "");
        bool hasValidTopic = payload.Topic == previous?.Payload.Topic || Topics.Validate(payload.Topic, allowsWildcards: false) is null;
        if (fields.HasFailed || headers is null || !hasValidTopic)
            return null;
        bool hasValidName = name.Length > 0 && (name == previous?.FromName || Labels.ValidateName(name) is null);
        return new(id, hasValidName ? name : null, payload.With(headers)) { After = after, MaxAttempts = maxAttempts, IsStrict = isStrict };
    }

    /// <returns>It is valid until the next use of <see cref="QueueContext.Scratch"/>.</returns>
    public ReadOnlySpan<byte> Encode(QueueContext context)
    {
        ArrayBufferWriter<byte> output = context.Scratch(Payload.Cost + 128);
        MessageId.Write(output);
        output.WriteFlag(After is not null);
        After?.Write(output);
        output.WriteNumber(MaxAttempts);
        output.WriteFlag(IsStrict);
        output.WriteText(FromName ?? "");
        output.WriteFlag(!Payload.Headers.IsEmpty);
        if (!Payload.Headers.IsEmpty)
            MessageHeaders.Write(output, Payload.Headers);
        Payload.Write(output);
        return output.WrittenSpan;
    }
}

/// <summary>A decrypted message, and the public key of its sender.</summary>
internal sealed record OpenedMessage(MessageContent Content, string SenderKey);

/// <summary>What the sender must know of a message's content without reading it. The values are stored.</summary>
[Flags]
internal enum DeliveryTerms
{
    None = 0,
    Strict = 1,
    TimeLimit = 2,

    /// <summary>The message was enqueued by version 0.4.0 or earlier.</summary>
    Unknown = 4,

    /// <summary>The application has addressed it by id, so it does not follow its addressee's name to another machine.</summary>
    ById = 8,

    /// <summary>The application has addressed it by name, or to every member of a selection. Older messages have neither flag.</summary>
    ByName = 16,
}

/// <summary>How a message has ended. It is the content of a receipt.</summary>
/// <param name="Attempts">The number of deliveries; 0 if it is unknown.</param>
/// <param name="Reason">Why it failed; empty if it is unknown.</param>
/// <param name="Cause">For a rejected message, who rejected it.</param>
internal sealed record Outcome(QueueState State, int Attempts = 0, string Reason = "", RejectionCause Cause = RejectionCause.Application)
{
    public const int MaxReasonLength = 512;

    public static Outcome Unreadable { get; } =
        new(QueueState.Rejected, Reason: "it is damaged, or cannot be decrypted", Cause: RejectionCause.Content);

    public FailureKind Failure => FailureReasons.KindOf(Reason);

    /// <summary>Whether enqueueing with the deduplication key of its message sends that again.</summary>
    public bool CanBeRevived => State is QueueState.Rejected or QueueState.Expired;

    /// <summary>Whether the quota may take the room of its message. A rejection without a reason may not have been the application's.</summary>
    public bool IsEvictable =>
        State == QueueState.Expired || this is { State: QueueState.Rejected, Cause: RejectionCause.Application, Reason.Length: > 0 };

    /// <summary>The outcome of a delivery; null if the message should be delivered again.</summary>
    public static Outcome? Of(Delivery delivery, SessionMessage.Reply reply) => reply.Status switch
    {
        ReplyStatus.BadContent => new(QueueState.Rejected, delivery.Attempt, ReasonOf(delivery, reply), RejectionCause.Content),
        _ when delivery.Decline?.Kind == DeclineKind.DeadLetter => new(QueueState.Dead, delivery.Attempt, ReasonOf(delivery, reply)),
        _ when delivery.Decline?.Kind == DeclineKind.Rejected => new(QueueState.Rejected, delivery.Attempt, ReasonOf(delivery, reply)),
        ReplyStatus.Ok when delivery.Decline is null => new(QueueState.Handled, delivery.Attempt),
        _ => null,
    };

    public static string ReasonOf(Delivery delivery, SessionMessage.Reply reply)
    {
        if (delivery.Decline?.Reason is { } reason)
            return Clip(reason);
        if (reply.ErrorType.Length > 0)
            return Clip($"{reply.ErrorType}: {Encoding.UTF8.GetString(reply.Body.Span)}");
        return Clip(reply.Body.IsEmpty ? "the subscription ended before it asked for the next message" : Encoding.UTF8.GetString(reply.Body.Span));
    }

    /// <summary>Bounds and escapes a reason, which may come from another member.</summary>
    public static string Clip(string reason) => Labels.Escape(reason, MaxReasonLength);

    public static string ReadReason(ref BinaryFieldReader fields) => Clip(fields.ReadText(8 * MaxReasonLength));

    public static Outcome Read(ref BinaryFieldReader fields) => new(
        (QueueState)fields.ReadNumber((long)QueueState.Dead), fields.ReadCount(), ReadReason(ref fields),
        (RejectionCause)fields.ReadNumber((long)RejectionCause.NoState));

    public void Write(ArrayBufferWriter<byte> output)
    {
        output.WriteNumber((long)State);
        output.WriteNumber(Attempts);
        output.WriteText(Reason);
        output.WriteNumber((long)Cause);
    }
}

/// <summary>Selects the error code of a rejected message. The values are on the wire.</summary>
internal enum RejectionCause
{
    Application,
    Content,
    NoState,
}
