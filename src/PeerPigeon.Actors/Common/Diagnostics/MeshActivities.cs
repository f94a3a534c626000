using System.Diagnostics;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors;

/// <summary>Creates the library's trace spans, all from the source <see cref="SourceName"/>. No spans are created without a listener.</summary>
/// <remarks>Spans: <c>peerpigeon.join</c>, <c>.hub.connect</c>, <c>.fallback</c>, <c>.return</c>, <c>.publish</c>, <c>.direct</c>, <c>.dht.put</c>,
/// <c>.dht.get</c>, <c>.dht.delete</c>, <c>.topic.publish</c>, <c>.ask</c>, <c>.enqueue</c>, <c>.outbox</c>, <c>.process</c>.</remarks>
internal static class MeshActivities
{
    /// <summary>The name of the source.</summary>
    public const string SourceName = "PeerPigeon";

    internal static readonly ActivitySource Source = new(SourceName);

    /// <summary>Starts a root span that does not become the current activity, because it ends in another execution context.</summary>
    /// <returns>Null if there is no listener.</returns>
    internal static Activity? Begin(string name, SpanTags tags)
    {
        if (!Source.HasListeners())
            return null;
        Activity? current = Activity.Current;
        Activity.Current = null;
        Activity? begun = Source.StartActivity(ActivityKind.Internal, tags: tags.ToTags(), name: name);
        Activity.Current = current;
        return begun;
    }

    internal static void SetError(Activity? span, Exception error) => span
        ?.SetTag("error.type", error is MeshException known ? known.Code : error.GetType().Name)
        .SetStatus(ActivityStatusCode.Error, error.Message);

    internal static KeyValuePair<string, object?>[] TopicTags(string topic, string operation, string operationType) =>
    [
        new("messaging.system", "peerpigeon"), new("messaging.destination.name", topic), new("messaging.operation.name", operation),
        new("messaging.operation.type", operationType),
    ];
}
