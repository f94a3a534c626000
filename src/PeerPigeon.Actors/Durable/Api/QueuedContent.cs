using System.Collections.Immutable;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors;

/// <summary>The content of a durable message, as its sender has stored it.</summary>
/// <param name="payload">The serialized value.</param>
/// <param name="defaultSerializer">The serializer of the mesh.</param>
public sealed class QueuedContent(ReadOnlyMemory<byte> payload, PayloadSerializer defaultSerializer)
{
    /// <summary>The serialized value.</summary>
    public ReadOnlyMemory<byte> Payload => payload;

    /// <inheritdoc cref="CallOptions.Headers" />
    public IReadOnlyDictionary<string, string> Headers { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <inheritdoc cref="CallOptions.DeduplicationKey" />
    public string? DeduplicationKey { get; init; }

    /// <summary>When an outbox saved the message; null for any other.</summary>
    internal DateTimeOffset? CreatedAt { get; init; }

    /// <summary>Deserializes the value.</summary>
    /// <param name="serializer">The one that it was enqueued with, if that was not the serializer of the mesh.</param>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadContent"/>.</exception>
    public T ValueAs<T>(PayloadSerializer? serializer = null) => Payloads.Deserialize<T>(payload, serializer ?? defaultSerializer);

    /// <summary>The value for printing, without a tree if the mesh's serializer is one of the JSON libraries.</summary>
    internal Newtonsoft.Json.Linq.JToken? ToRawToken() =>
        ValueAs<Newtonsoft.Json.Linq.JToken?>(MeshSerializer.Of(defaultSerializer).Chosen.Library is null ? null : RawTokens.Serializer);
}
