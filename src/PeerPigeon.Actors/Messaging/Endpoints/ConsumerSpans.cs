using System.Diagnostics;
using PeerPigeon.Actors.Common;
using static PeerPigeon.Actors.MeshActivities;

namespace PeerPigeon.Actors.Messaging;

/// <summary>The trace spans of handlers and subscription loops.</summary>
internal static class ConsumerSpans
{
    /// <summary>
    /// Starts the span in which the application processes a message. A sender's trace and baggage continue even if this source has no listener.
    /// </summary>
    public static Activity? Start(Delivery delivery)
    {
        const string Name = "peerpigeon.process";
        (_, _, string traceParent, string traceState) = delivery.Payload;
        bool hasParent = ActivityContext.TryParse(traceParent, traceState.Length > 0 ? traceState : null, isRemote: true, out ActivityContext parent);
        Activity? span = Source.HasListeners() ? Source.StartActivity(Name, ActivityKind.Consumer, parent, TagsOf(delivery)) : null;
        span ??= hasParent ? new Activity(Name) { TraceStateString = parent.TraceState }.SetParentId(traceParent).Start() : null;
        if (MessageMetadata.BaggageOf(delivery) is { } baggage)
        {
            span ??= new Activity(Name).Start();
            MessageMetadata.AddBaggage(span, baggage);
        }

        return span;
    }

    private static KeyValuePair<string, object?>[] TagsOf(Delivery delivery) =>
    [
        .. TopicTags(delivery.Payload.Topic, "process", "process"), new("peerpigeon.from", delivery.From.ToString()),
        .. RoomTags.ForSpan(delivery.Context.Mesh.Room), .. SubscriberTags(delivery.Subscriber),
    ];

    private static KeyValuePair<string, object?>[] SubscriberTags(string? subscriber) =>
        subscriber is null ? [] : [new("messaging.consumer.group.name", subscriber)];
}
