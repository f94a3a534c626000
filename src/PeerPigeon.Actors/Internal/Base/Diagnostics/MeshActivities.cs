using System.Diagnostics;

namespace PeerPigeon.Actors;

/// <summary>Creates the library's trace spans, all from the source <see cref="SourceName"/>. No spans are created without a listener.</summary>
/// <remarks>Spans: <c>peerpigeon.join</c>, <c>.hub.connect</c>, <c>.fallback</c>, <c>.return</c>, <c>.publish</c>, <c>.direct</c>, <c>.dht.put</c>,
/// <c>.dht.get</c>, <c>.dht.delete</c>, <c>.topic.publish</c>, <c>.ask</c>, <c>.enqueue</c>, <c>.process</c>.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class MeshActivities
{
    /// <summary>The name of the source.</summary>
    public const string SourceName = "PeerPigeon";

    private static readonly ActivitySource Source = new(SourceName);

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

    /// <summary>Runs an API call in a span, or directly if there is no listener.</summary>
    internal static Task<T> TraceAsync<T>(string name, MeshView view, Func<Task<T>> call, Func<T, string> outcome) =>
        Source.HasListeners() ? TracedAsync(name, view, call, outcome) : call();

    /// <summary>Starts the span of an outgoing message on a topic; null if there is no listener.</summary>
    internal static Activity? StartSender(string name, ActivityKind kind, string topic, MeshView view) => Source.HasListeners()
        ? Source.StartActivity(kind, tags: [.. SpanTags.Of(view.Status).ToTags(), .. TopicTags(topic)], name: name)
        : null;

    /// <summary>
    /// Starts the span in which the application processes a message. A sender's trace and baggage continue even if this source has no listener.
    /// </summary>
    internal static Activity? StartConsumer(Delivery delivery)
    {
        const string Name = "peerpigeon.process";
        (string topic, _, string traceParent, string traceState) = delivery.Payload;
        bool hasParent = ActivityContext.TryParse(traceParent, traceState.Length > 0 ? traceState : null, isRemote: true, out ActivityContext parent);
        Activity? span = Source.HasListeners()
            ? Source.StartActivity(Name, ActivityKind.Consumer, parent, [.. TopicTags(topic), new("peerpigeon.from", delivery.From.ToString())])
            : null;
        span ??= hasParent ? new Activity(Name) { TraceStateString = parent.TraceState }.SetParentId(traceParent).Start() : null;
        if (MessageMetadata.BaggageOf(delivery) is { } baggage)
            MessageMetadata.AddBaggage(span ??= new Activity(Name).Start(), baggage);
        return span;
    }

    internal static void SetError(Activity? span, Exception error) => span
        ?.SetTag("error.type", error is MeshException known ? known.Code : error.GetType().Name)
        .SetStatus(ActivityStatusCode.Error, error.Message);

    private static KeyValuePair<string, object?>[] TopicTags(string topic) =>
        [new("messaging.system", "peerpigeon"), new("messaging.destination.name", topic)];

    private static async Task<T> TracedAsync<T>(string name, MeshView view, Func<Task<T>> call, Func<T, string> outcome)
    {
        using Activity? span = Source.StartActivity(ActivityKind.Client, tags: SpanTags.Of(view.Status).ToTags(), name: name);
        if (span is null)
            return await call();
        try
        {
            T result = await call();
            span.SetTag("outcome", outcome(result));
            return result;
        }
        catch (Exception fault)
        {
            SetError(span, fault);
            throw;
        }
    }
}

/// <summary>The tags that identify the mesh on every span.</summary>
/// <param name="Peer">Its id.</param>
/// <param name="Network">The active network.</param>
/// <param name="Home">The home network.</param>
internal readonly record struct SpanTags(string Peer, string Network, string Home)
{
    public static SpanTags Of(MeshStatus status) => new(status.PeerId.ToString(), status.NetworkName.Value, status.OriginalNetworkName.Value);

    public KeyValuePair<string, object?>[] ToTags() =>
        [new("peerpigeon.peer", Peer), new("peerpigeon.network", Network), new("peerpigeon.home", Home)];
}
