using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Networks;

namespace PeerPigeon.Actors.Messaging;

/// <summary>What subscriptions, handlers and listeners need outside the actors. It is thread-safe, and exists before the mesh starts.</summary>
internal sealed class MessagingView(OverlayView overlay)
{
    /// <summary>Runs background loops. A simulation replaces it.</summary>
    public TaskScheduler Scheduler { get; set; } = TaskScheduler.Default;

    /// <summary>Null except in a simulation.</summary>
    public IMessageTap? Tap { get; set; }

    /// <summary>Null unless the mesh is a room of a host that has logging.</summary>
    public RoomLogScope? LogScope { get; set; }

    public OverlayView Overlay => overlay;

    /// <summary>The application's subscriptions and request handlers.</summary>
    public EndpointRegistry Endpoints { get; } = new();

    /// <summary>The serializer that the application chose for the mesh.</summary>
    public MeshSerializer Serializer { get; set; } = MeshSerializer.Of(chosen: null);

    public HandlerErrors Errors { get; } = new();

    /// <summary>The shutdown state of the mesh.</summary>
    public MeshShutdown Ending { get; } = new();

    public EarlyStart EarlyStart { get; } = new();

    /// <summary>Runs an admin's requests; null unless the network is managed.</summary>
    public RequestHandler? Administration { get; set; }

    /// <summary>Gives leaves the ids and keys of offline members; null in a managed network, whose roster has them.</summary>
    public RequestHandler? Addresses { get; set; }
}
