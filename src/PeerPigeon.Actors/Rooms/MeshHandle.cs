using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Actors.Rooms;

namespace PeerPigeon.Actors;

/// <summary>Owns a room: a mesh that was opened at run time. Dispose it to leave the network and release the mesh.</summary>
/// <remarks>A room also closes when its host or its actor system stops.</remarks>
public class MeshHandle : IAsyncDisposable
{
    private readonly Room _room;
    private readonly MeshHost _mesh;
    private readonly IServiceProvider? _services;

    internal MeshHandle(Room room, MeshHost mesh, IServiceProvider? services)
    {
        _room = room;
        _mesh = mesh;
        _services = services;
    }

    private protected MeshHandle(MeshHandle other)
        : this(other._room, other._mesh, other._services)
    {
    }

    /// <summary>The name of the room in its registry, in logs and in health checks.</summary>
    public string Name => _room.Name;

    /// <summary>The peer. After the room has closed, its calls fail with <see cref="MeshErrors.NotConnected"/>.</summary>
    public IPeerPigeonMesh Mesh => _mesh.Mesh;

    /// <summary>The actor that receives the messages of <see cref="MeshPubSub"/>. It stops when the room closes, so actors can watch it.</summary>
    public IActorRef Mediator => PubSub.Mediator;

    /// <summary>The mediator and the Akka.Streams stages of the room.</summary>
    public MeshPubSub PubSub => _mesh.PubSub!;

    /// <summary>The actor system in which the room runs.</summary>
    public ActorSystem System => _mesh.System!;

    /// <summary>Completes when the room has closed, for any reason, and has released its name and state directory.</summary>
    public Task Closed => _room.Released;

    /// <summary>Completes when the room begins to close.</summary>
    internal Task Closing => _room.Closing;

    /// <summary>The handle that the room's opening has returned.</summary>
    private MeshHandle Original => _room.Handle!;

    /// <summary>Adds a handler for the publications, requests and durable messages on a topic. Each message gets its own service scope.</summary>
    /// <remarks>Call it in the set-up callback of <c>OpenAsync</c>, so that the handler is in place before the room's first message.</remarks>
    /// <param name="pattern">A topic or a pattern.</param>
    /// <param name="handler">
    /// As for <c>AddMeshHandler</c>. A parameter of type <see cref="MeshHandle"/> or <see cref="IPeerPigeonMesh"/> gets this room.
    /// </param>
    /// <exception cref="ArgumentException">The signature is not supported.</exception>
    /// <exception cref="MeshException">The pattern is invalid, or already has a handler.</exception>
    /// <exception cref="InvalidOperationException">The host lacks a service that the handler needs.</exception>
    public void AddHandler(string pattern, Delegate handler) => AddHandler(pattern, ReceiveOptions.Default, handler);

    /// <summary>Adds a handler with options. This order of arguments suits a method group.</summary>
    /// <inheritdoc cref="AddHandler(string, Delegate)" />
    public void AddHandler(string pattern, Delegate handler, ReceiveOptions options) => AddHandler(pattern, options, handler);

    /// <summary>Adds a handler with options, such as a group or a concurrency limit.</summary>
    /// <inheritdoc cref="AddHandler(string, Delegate)" />
    public void AddHandler(string pattern, ReceiveOptions options, Delegate handler)
    {
        ArgumentNullException.ThrowIfNull(pattern);
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(handler);
        ObjectDisposedException.ThrowIf(_room.IsClosing, this);
        HandlerRegistration registration = new(Name, pattern, options, new HandlerDelegate(pattern, handler, Original));
        registration.Attach(_services, _mesh.Mesh);
    }

    /// <summary>
    /// Closes the room as a clean stop does: running handlers finish, queued messages are sent, and the neighbours are notified. Its name, sockets,
    /// metrics and state directory are then released.
    /// </summary>
    /// <remarks>
    /// <c>HostOptions.ShutdownTimeout</c> (30 s) limits the wait for handlers and messages. Inside one of the room's own request handlers, the call
    /// returns at once, and the room closes after that handler has replied. Work that the handler has started can await <see cref="Closed"/>.
    /// An actor that serves requests should not await the call, because the requests in its mailbox count as running.
    /// </remarks>
    [SuppressMessage("Usage", "CA1816", Justification = "Only this assembly can derive from it, and has no finalizer.")]
    public ValueTask DisposeAsync()
    {
        Task closed = _room.CloseAsync();
        return RequestHandler.IsRunningIn(_mesh.Mesh.View.Endpoints) ? default : new ValueTask(closed);
    }

    /// <summary>Whether the other object is a handle of the same room, such as the one that a service scope provides.</summary>
    public override bool Equals(object? obj) => obj is MeshHandle other && other._room == _room;

    /// <inheritdoc />
    public override int GetHashCode() => _room.GetHashCode();
}
