using System.Runtime.CompilerServices;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Sessions;

/// <summary>Compresses the messages of a network's sessions. A payload for many members is compressed once.</summary>
internal sealed class SessionCompression
{
    private readonly ConditionalWeakTable<TopicPayload, StrongBox<byte[]?>> _payloads = [];

    /// <returns>The message itself if compressing saves too little.</returns>
    public SessionMessage Apply(SessionMessage message)
    {
        byte[]? compressed = ((message as SessionMessage.Publish)?.Payload ?? (message as SessionMessage.Request)?.Payload) is { } payload
            ? _payloads.GetValue(payload, static one => new(Compression.TryCompress(one.Bytes.Span))).Value
            : Compression.TryCompress(message.Content.Span);
        return compressed is null ? message : new SessionMessage.Compressed(message, compressed);
    }
}
