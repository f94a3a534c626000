using System.Diagnostics;
using PeerPigeon.Actors.Messaging;

namespace PeerPigeon.Actors.Telemetry;

/// <summary>The span and the duration of one call on a topic. Without listeners, it allocates nothing.</summary>
internal struct SendOperation
{
    private readonly Activity? _span;
    private readonly long? _started;
    private readonly string _name, _topic;
    private readonly MessagingView _messaging;
    private string? _errorType;

    private SendOperation(string name, string spanName, ActivityKind kind, string topic, MeshView view)
    {
        _name = name;
        _topic = topic;
        _messaging = view.Messaging;
        _span = CallSpans.StartSender(spanName, name, kind, topic, view);
        _started = MessagingMeters.StartOperation();
    }

    public static SendOperation Publish(string topic, MeshView view) =>
        new("publish", "peerpigeon.topic.publish", ActivityKind.Producer, topic, view);

    public static SendOperation Ask(string topic, MeshView view) => new("ask", "peerpigeon.ask", ActivityKind.Client, topic, view);

    public static SendOperation AskAll(string topic, MeshView view) => new("ask_all", "peerpigeon.ask", ActivityKind.Client, topic, view);

    public static SendOperation Enqueue(string topic, MeshView view) => new("enqueue", "peerpigeon.enqueue", ActivityKind.Producer, topic, view);

    public void Fail(Exception error)
    {
        _errorType ??= MessagingMeters.TypeOf(error);
        MeshActivities.SetError(_span, error);
        _messaging.Tap?.OnFailed(_topic, error);
    }

    public readonly void End()
    {
        MessagingMeters.EndOperation(_started, _name, _topic, _errorType, _messaging.Endpoints.Context?.Mesh);
        _span?.Dispose();
    }
}
