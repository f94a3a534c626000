using System.Buffers;
using System.Collections.Immutable;

namespace PeerPigeon.Protocol;

/// <summary>An application message: its topic, its serialized value and its W3C trace context. Absent trace fields are empty.</summary>
internal sealed record TopicPayload(string Topic, ReadOnlyMemory<byte> Bytes, string TraceParent = "", string TraceState = "")
{
    public const int MaxBytes = 1024 * 1024, MaxTraceBytes = 512;

    private readonly int _headerCost;

    /// <summary>The application's headers. <see cref="Write"/> leaves them out; the enclosing format has them.</summary>
    public ImmutableSortedDictionary<string, string> Headers
    {
        get;
        init
        {
            field = value;
            _headerCost = 0;
            foreach ((string name, string text) in value)
                _headerCost += name.Length + text.Length + 64;
        }
    } = MessageHeaders.None;

    /// <summary>The approximate memory that the message takes in a queue.</summary>
    public int Cost => Bytes.Length + Topic.Length + TraceState.Length + _headerCost + 128;

    /// <summary>Reads the rest of the input. The bytes are copied, so that a queued message does not keep its whole segment alive.</summary>
    public static TopicPayload Read(ref BinaryFieldReader fields) => Read(ref fields, expectedTopic: "");

    /// <summary>The same, but a message with the expected topic shares that string.</summary>
    public static TopicPayload Read(ref BinaryFieldReader fields, string expectedTopic) => new(
        Topic: fields.ReadText(Topics.MaxBytes, expectedTopic), TraceParent: fields.ReadText(MaxTraceBytes),
        TraceState: fields.ReadText(MaxTraceBytes), Bytes: fields.Remaining.ToArray());

    /// <summary>The same, but the bytes stay in the input, for a message that ends about as soon as its neighbours there.</summary>
    public static TopicPayload ReadShared(ref BinaryFieldReader fields, string expectedTopic) => new(
        Topic: fields.ReadText(Topics.MaxBytes, expectedTopic), TraceParent: fields.ReadText(MaxTraceBytes),
        TraceState: fields.ReadText(MaxTraceBytes), Bytes: fields.Remaining);

    public TopicPayload With(ImmutableSortedDictionary<string, string> headers) =>
        headers.IsEmpty && Headers.IsEmpty ? this : this with { Headers = headers };

    public void Write(ArrayBufferWriter<byte> output)
    {
        output.WriteText(Topic);
        output.WriteText(TraceParent);
        output.WriteText(TraceState);
        output.Write(Bytes.Span);
    }
}
