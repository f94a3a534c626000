using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The content of a durable message, as its sender has stored it.</summary>
public sealed class QueuedContent
{
    private readonly PayloadSerializer _serializer;

    internal QueuedContent(TopicPayload payload, PayloadSerializer serializer) => (Payload, Headers, DeduplicationKey, _serializer) =
        (payload.Bytes, MessageMetadata.Strip(payload.Headers), MessageMetadata.KeyOf(payload), serializer);

    /// <summary>The serialized value.</summary>
    public ReadOnlyMemory<byte> Payload { get; }

    /// <inheritdoc cref="CallOptions.Headers" />
    public IReadOnlyDictionary<string, string> Headers { get; }

    /// <inheritdoc cref="CallOptions.DeduplicationKey" />
    public string? DeduplicationKey { get; }

    /// <summary>Deserializes the value.</summary>
    /// <param name="serializer">The one that it was enqueued with, if that was not the serializer of the mesh.</param>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadContent"/>.</exception>
    public T ValueAs<T>(PayloadSerializer? serializer = null) => Payloads.Deserialize<T>(Payload, serializer ?? _serializer);
}
