using System.Diagnostics;
using PeerPigeon.Actors.Common;
using static PeerPigeon.Actors.MeshActivities;

namespace PeerPigeon.Actors.Telemetry;

/// <summary>The trace spans of the application's calls.</summary>
internal static class CallSpans
{
    /// <summary>Runs an API call in a span, or directly if there is no listener.</summary>
    public static Task<T> TraceAsync<T>(string name, MeshView view, Func<Task<T>> call, Func<T, string> outcome) =>
        Source.HasListeners() ? TracedAsync(name, view, call, outcome) : call();

    /// <summary>Starts the span of an outgoing message on a topic; null if there is no listener.</summary>
    public static Activity? StartSender(string name, string operation, ActivityKind kind, string topic, MeshView view) => Source.HasListeners()
        ? Source.StartActivity(kind, tags: [.. SpanTags.Of(view.Status, view.Room).ToTags(), .. TopicTags(topic, operation, "send")], name: name)
        : null;

    private static async Task<T> TracedAsync<T>(string name, MeshView view, Func<Task<T>> call, Func<T, string> outcome)
    {
        using Activity? span = Source.StartActivity(ActivityKind.Client, tags: SpanTags.Of(view.Status, view.Room).ToTags(), name: name);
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
