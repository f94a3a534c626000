using System.Runtime.CompilerServices;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Compresses the messages of a network's sessions. A publication is compressed once for all of its subscribers.</summary>
internal sealed class SessionCompression
{
    private readonly ConditionalWeakTable<TopicPayload, StrongBox<byte[]?>> _publications = [];

    /// <returns>The message itself if compressing saves too little.</returns>
    public SessionMessage Apply(SessionMessage message)
    {
        byte[]? compressed = message is SessionMessage.Publish { Payload: var payload }
            ? _publications.GetValue(payload, static one => new(Compression.TryCompress(one.Bytes.Span))).Value
            : Compression.TryCompress(message.Content.Span);
        return compressed is null ? message : new SessionMessage.Compressed(message, compressed);
    }
}
