using System.Buffers;
using System.Collections.Immutable;

namespace PeerPigeon.Protocol;

/// <summary>How a server dealt with a request.</summary>
internal enum ReplyStatus
{
    /// <summary>The handler returned a value.</summary>
    Ok,

    /// <summary>The handler threw an exception.</summary>
    Failed,

    /// <summary>No handler matches. The request did not run.</summary>
    NoHandler,

    /// <summary>The handler's queue is full or too slow. The request did not run.</summary>
    Busy,

    /// <summary>The payload is not of the handler's type. The request did not run.</summary>
    BadContent,

    /// <summary>The handler was cancelled, and may have run in part.</summary>
    Cancelled,

    /// <summary>The policy does not allow the request, which did not run. The body has the reason.</summary>
    Forbidden,
}

/// <summary>A message in a session (docs/internals/protocol.md, "Sessions").</summary>
internal abstract partial record SessionMessage
{
    public const int MaxBytes = TopicPayload.MaxBytes + MessageHeaders.MaxBytes + 4096;

    private const int HeadersType = 9;

    private SessionMessage()
    {
    }

    /// <summary>Parses a message. Returns null if it is malformed or of an unknown type.</summary>
    /// <param name="previousTopic">The topic of the session's previous publication, so that a run of publications shares one string.</param>
    public static SessionMessage? Read(ReadOnlyMemory<byte> bytes, string previousTopic = "") =>
        bytes.Span is [CompressedType, ..] ? ReadCompressed(new(bytes[1..])) : ReadPlain(bytes, previousTopic);

    public abstract void Write(ArrayBufferWriter<byte> output);

    private static SessionMessage? ReadPlain(ReadOnlyMemory<byte> bytes, string previousTopic = "")
    {
        var fields = new BinaryFieldReader(bytes);
        long type = fields.ReadNumber();
        ImmutableSortedDictionary<string, string>? headers = MessageHeaders.None;
        if (type == HeadersType)
        {
            headers = MessageHeaders.Read(ref fields);
            type = fields.ReadNumber();
        }

        if (headers is null)
            return null;
        SessionMessage? message = type switch
        {
            1 => new Publish(fields.ReadNumber(), fields.ReadNumber(), fields.ReadTime(), TopicPayload.Read(ref fields, previousTopic).With(headers)),
            2 => Skipped.Read(ref fields),
            3 => new Request(fields.ReadNumber(), fields.ReadTime(), TopicPayload.Read(ref fields).With(headers)),
            4 => new Cancel(fields.ReadNumber()),
            5 => new Reply(
                fields.ReadNumber(), (ReplyStatus)fields.ReadNumber(byte.MaxValue), fields.ReadText(ProtocolLimits.MaxTextLength), fields.Remaining),
            7 => new TunnelData(fields.ReadNumber(), fields.Remaining),
            8 => new TunnelClose(fields.ReadNumber()),
            10 => new Greeting(fields.ReadNumber(), fields.ReadNumber()),
            11 => ProfileUpdate.Read(fields.Remaining),
            12 => new ListSubscriptions(fields.ReadNumber(), fields.ReadNumber()),
            13 => SubscriptionList.Read(ref fields),
            14 => Positions.Read(ref fields),
            15 => GroupMessage.Read(ref fields, proof: default, headers),
            16 => GroupReceipt.Read(ref fields),
            17 => new QueueData(fields.ReadTime(), fields.Remaining.ToArray()),
            18 => new TunnelConnect(fields.ReadNumber(), fields.ReadText(Topics.MaxBytes)),
            19 => new TunnelCredit(fields.ReadNumber(), fields.ReadCount()),
            20 => new TunnelFinish(fields.ReadNumber()),
            21 => new TunnelReset(fields.ReadNumber(), fields.ReadText(TunnelReset.MaxTextBytes), fields.ReadText(TunnelReset.MaxTextBytes)),
            23 => new GroupProof(fields.ReadNumber(), GroupProof.ReadProof(ref fields)),
            24 => GroupMessage.Read(ref fields, GroupProof.ReadProof(ref fields), headers),
            25 => new FollowInterests(fields.ReadNumber()),
            26 => InterestChanges.Read(ref fields),
            _ => null,
        };
        TopicPayload? payload = (message as Publish)?.Payload ?? (message as Request)?.Payload ?? (message as GroupMessage)?.Payload;
        return fields.HasFailed || (payload is not null && Topics.Validate(payload.Topic, allowsWildcards: false) is not null) ? null : message;
    }

    private static void WriteType(ArrayBufferWriter<byte> output, int type, TopicPayload payload)
    {
        if (!payload.Headers.IsEmpty)
        {
            output.WriteNumber(HeadersType);
            MessageHeaders.Write(output, payload.Headers);
        }

        output.WriteNumber(type);
    }

    /// <summary>The first message of a client whose server has <see cref="Capabilities.Messaging2"/>.</summary>
    /// <param name="Publisher">Identifies the client's sequence numbers, which outlive the session.</param>
    /// <param name="KnownVersion">The version of the server's profile that the client knows.</param>
    public sealed record Greeting(long Publisher, long KnownVersion) : SessionMessage
    {
        public override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(10);
            output.WriteNumber(Publisher);
            output.WriteNumber(KnownVersion);
        }
    }

    /// <summary>The sender's current profile. It precedes the messages that could otherwise overtake its announcement.</summary>
    public sealed record ProfileUpdate(MemberProfile Profile) : SessionMessage
    {
        private const int MaxProfileBytes = 8 * 1024;

        public static ProfileUpdate? Read(ReadOnlyMemory<byte> utf8) =>
            utf8.Length <= MaxProfileBytes && RawJson.TryParse(utf8, ProtocolLimits.Default, out RawJson json, out _)
            && json.Kind == RawJsonKind.Object && MemberProfile.TryRead(json, out MemberProfile? profile)
                ? new(profile)
                : null;

        public override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(11);
            output.Write(Profile.ToJson().Utf8.Span);
        }
    }

    /// <summary>A request, with the time that the caller will still wait.</summary>
    public sealed record Request(long Id, TimeSpan Timeout, TopicPayload Payload) : SessionMessage
    {
        public override void Write(ArrayBufferWriter<byte> output)
        {
            WriteType(output, 3, Payload);
            output.WriteNumber(Id);
            output.WriteTime(Timeout);
            Payload.Write(output);
        }
    }

    /// <summary>The caller no longer waits for a request.</summary>
    public sealed record Cancel(long Id) : SessionMessage
    {
        public override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(4);
            output.WriteNumber(Id);
        }
    }

    /// <summary>The outcome of a request. The body is the serialized value, or an error message in UTF-8.</summary>
    public sealed record Reply(long Id, ReplyStatus Status, string ErrorType = "", ReadOnlyMemory<byte> Body = default) : SessionMessage
    {
        public override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(5);
            output.WriteNumber(Id);
            output.WriteNumber((long)Status);
            output.WriteText(ErrorType);
            output.Write(Body.Span);
        }
    }

    /// <summary>A packet of durable messaging, in either direction, with the time for which it has waited at its sender.</summary>
    public sealed record QueueData(TimeSpan Waited, ReadOnlyMemory<byte> Packet) : SessionMessage
    {
        /// <summary>Whether its sender knows that compressing it would save nothing.</summary>
        public bool IsCiphertext { get; init; }

        public override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(17);
            output.WriteTime(Waited);
            output.Write(Packet.Span);
        }
    }
}
