using System.Diagnostics;
using System.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>Validates and serializes the application's values, and turns each failure into a <see cref="MeshException"/>.</summary>
internal static class Payloads
{
    public static string CheckTopic(string topic, bool allowsWildcards) =>
        Topics.ValidateInput(topic, allowsWildcards) is { } error ? throw new MeshException(MeshErrors.BadTopic, error) : topic;

    /// <summary>Creates an outgoing message with the current trace context.</summary>
    public static TopicPayload Create(string topic, object? value, PayloadSerializer serializer)
    {
        Activity? span = Activity.Current is { IdFormat: ActivityIdFormat.W3C } current ? current : null;
        string state = span?.TraceStateString is { } text && Encoding.UTF8.GetByteCount(text) <= TopicPayload.MaxTraceBytes ? text : "";
        return new(CheckTopic(topic, allowsWildcards: false), Serialize(value, serializer), span?.Id ?? "", state);
    }

    public static ReadOnlyMemory<byte> Serialize(object? value, PayloadSerializer serializer)
    {
        ReadOnlyMemory<byte> bytes;
        try
        {
            bytes = serializer.SerializeWithin(value, TopicPayload.MaxBytes);
        }
        catch (Exception error)
        {
            throw Unserializable(value, error);
        }

        return bytes.Length <= TopicPayload.MaxBytes ? bytes : throw new MeshException(
            MeshErrors.TooLarge, $"the payload has {bytes.Length} bytes, and the limit is {TopicPayload.MaxBytes}; split it, or send a stream");
    }

    public static T Deserialize<T>(ReadOnlyMemory<byte> bytes, PayloadSerializer serializer)
    {
        try
        {
            return serializer.Deserialize<T>(bytes);
        }
        catch (Exception error)
        {
            throw MeshException.BadContent(DescribeUnreadable(typeof(T), error), error);
        }
    }

    public static MeshException Unserializable(object? value, Exception error) => error is MeshException { Code: MeshErrors.TooLarge } tooLarge
        ? tooLarge
        : new MeshException(MeshErrors.BadContent, $"the {value?.GetType().Name} cannot be serialized: {error.Message}");

    public static string DescribeUnreadable(Type type, Exception error)
    {
        // Both libraries name a missing field, but no remedy.
        bool isFieldMissing = error.Message.Contains("required propert", StringComparison.OrdinalIgnoreCase);
        string remedy = isFieldMissing ? " Send that field, or give it a default in the type." : "";
        return $"the payload cannot be read as {type.Name}: {Labels.Escape(error.Message, 300)}{remedy}";
    }
}
