using System.Collections.Concurrent;
using System.ComponentModel.DataAnnotations;
using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Actors.Rooms;

namespace PeerPigeon.Actors;

public sealed partial class MeshRegistry
{
    private const int MaxNameLength = 256;

    private readonly ConcurrentDictionary<string, Room> _rooms = new(StringComparer.Ordinal);
    private IRoomEnvironment? _environment;
    private int _lastNumber;

    /// <summary>Creates an empty registry that belongs to no host, and cannot open rooms.</summary>
    public MeshRegistry()
    {
    }

    internal MeshRegistry(IRoomEnvironment environment) => _environment = environment;

    /// <summary>The rooms that are open now, ordered by name.</summary>
    public IReadOnlyList<MeshHandle> Rooms =>
        [.. _rooms.Values.Where(room => room.IsOpen).Select(room => room.Handle!).OrderBy(room => room.Name, StringComparer.Ordinal)];

    /// <summary>The names of the rooms that are opening now.</summary>
    internal IEnumerable<string> Opening => _rooms.Values.Where(room => room is { IsOpen: false, IsClosing: false }).Select(room => room.Name);

    /// <summary>The durable messages of the rooms that are open or opening.</summary>
    internal IEnumerable<QueueView> Queues => _rooms.Values.Where(room => !room.IsClosing).Select(room => room.Queue).OfType<QueueView>();

    /// <summary>The configuration that was passed to <c>WithPeerPigeonRooms</c>.</summary>
    internal MeshConfiguration? RoomConfiguration { get; set; }

    /// <summary>Gets the registry of an actor system. In a host, it is the one that dependency injection provides.</summary>
    public static MeshRegistry For(ActorSystem system)
    {
        ArgumentNullException.ThrowIfNull(system);
        return SystemMeshes.Of(system).Registry;
    }

    /// <summary>Opens a room: a mesh that runs until its handle is disposed, or the host stops.</summary>
    /// <remarks>
    /// The task completes when the mesh has started. It connects in the background. If a room of this name is closing, the call waits for that.
    /// A call that fails has released the name and the state directory.
    /// </remarks>
    /// <example>
    /// <code>
    /// MeshRegistry registry = app.Services.GetRequiredService&lt;MeshRegistry&gt;();
    /// await using MeshHandle room = await registry.OpenAsync(
    ///     "room-7",
    ///     new MeshOptions { SignalingUrl = new("ws://localhost:3000"), NetworkName = "room-7", AllowGlobalFallback = false },
    ///     room => room.AddHandler("greet", (TopicMessage&lt;string&gt; name) => $"Welcome to {room.Name}, {name.Value}"));
    /// </code>
    /// </example>
    /// <param name="name">
    /// The name of the room in this process: 1 to 256 characters, without control characters. It is also the default of
    /// <see cref="MeshOptions.NetworkName"/>, and must then follow that option's rules, and be neither <c>global</c> nor <c>pigeonhub-mesh</c>.
    /// </param>
    /// <param name="options">The options, which are copied.</param>
    /// <param name="cancellationToken">Cancels the opening. It has no effect afterwards.</param>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    /// <exception cref="InvalidOperationException">The name or the peer id is in use, or the host is stopping.</exception>
    /// <exception cref="ValidationException">An option is invalid.</exception>
    /// <exception cref="IOException">The state directory is in use or cannot be written, or an address or a file cannot be opened.</exception>
    /// <exception cref="MeshException"><see cref="MeshErrors.Busy"/>: the process has no memory for another room.</exception>
    public Task<MeshHandle> OpenAsync(string name, MeshOptions options, CancellationToken cancellationToken = default) =>
        OpenAsync(name, options, static _ => Task.CompletedTask, cancellationToken);

    /// <summary>
    /// Opens a room, and calls <paramref name="setUp"/> before it connects. Handlers and subscriptions that are added there miss no message. The
    /// callback runs outside the calling actor, so copy <c>Self</c> to a variable first.
    /// </summary>
    /// <inheritdoc cref="OpenAsync(string, MeshOptions, CancellationToken)" />
    public Task<MeshHandle> OpenAsync(string name, MeshOptions options, Action<MeshHandle> setUp, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(setUp);
        return OpenAsync(name, options, SetUpAsync, cancellationToken);

        Task SetUpAsync(MeshHandle room)
        {
            setUp(room);
            return Task.CompletedTask;
        }
    }

    /// <inheritdoc cref="OpenAsync(string, MeshOptions, Action{MeshHandle}, CancellationToken)" />
    public Task<MeshHandle> OpenAsync(string name, MeshOptions options, Func<MeshHandle, Task> setUp, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(setUp);
        return OpenRoomAsync(name, options.Freeze(), setUp, cancellationToken);
    }

    /// <summary>Creates a service scope that works for a room, as a background job needs it. See <see cref="CurrentRoom"/>.</summary>
    /// <exception cref="InvalidOperationException">No such room is open, or the registry has no host.</exception>
    public AsyncServiceScope CreateScope(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return CreateScope(current => current.Select(name));
    }

    /// <summary>Creates a service scope that works for this room, also if it is still opening or has closed.</summary>
    internal AsyncServiceScope CreateScope(MeshHandle room) => CreateScope(current => current.Select(room.Name, room));

    /// <summary>The open room with this name, or null.</summary>
    internal MeshHandle? FindRoom(string name) => _rooms.GetValueOrDefault(name) is { IsOpen: true } room ? room.Handle : null;

    /// <summary>The room in one of whose handlers the calling code runs, or null.</summary>
    internal MeshHandle? FindCallingRoom()
    {
        MeshHandle? room = RequestHandler.RunningRoom is { } name ? _rooms.GetValueOrDefault(name)?.Handle : null;
        return room is not null && RequestHandler.IsRunningIn(((PeerPigeonMesh)room.Mesh).View.Endpoints) ? room : null;
    }

    /// <summary>Opens a room under its network's name and a number, because one actor system may have several peers in a network.</summary>
    internal Task<MeshHandle> OpenUnnamedAsync(MeshOptions options, CancellationToken cancellationToken)
    {
        PeerOptions given = options.Freeze();
        string name = $"{given.NetworkName ?? "mesh"}#{Interlocked.Increment(ref _lastNumber)}";
        return CreateRoom(name).OpenAsync(given, defaultNetwork: null, static _ => Task.CompletedTask, cancellationToken);
    }

    internal Task<MeshHandle> OpenRoomAsync(string name, PeerOptions options, Func<MeshHandle, Task> setUp, CancellationToken cancellationToken)
    {
        ValidateName(name);
        return CreateRoom(name).OpenAsync(options, defaultNetwork: name, setUp, cancellationToken);
    }

    /// <summary>Gives a room its name, unless another room has it.</summary>
    /// <returns>The room that has the name now.</returns>
    internal Room Reserve(Room room) => _meshes.ContainsKey(room.Name)
        ? throw new InvalidOperationException($"a mesh '{room.Name}' is already registered with WithPeerPigeon; give the room another name")
        : _rooms.GetOrAdd(room.Name, room);

    internal void Release(Room room) => _rooms.TryRemove(KeyValuePair.Create(room.Name, room));

    private static void ValidateName(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (name.Length is 0 or > MaxNameLength)
            throw new ArgumentException($"the name of a room must have 1 to {MaxNameLength} characters, and has {name.Length}", nameof(name));
        if (name.Any(char.IsControl))
            throw new ArgumentException($"the room name '{Uri.EscapeDataString(name)}' has a control character; remove it", nameof(name));
    }

    private AsyncServiceScope CreateScope(Action<CurrentRoom> select)
    {
        IServiceProvider services = _environment?.Services
            ?? throw new InvalidOperationException("this registry has no services; call services.AddPeerPigeon(), and inject MeshRegistry");
        AsyncServiceScope scope = services.CreateAsyncScope();
        try
        {
            select(scope.ServiceProvider.GetRequiredService<CurrentRoom>());
            return scope;
        }
        catch
        {
            scope.Dispose();
            throw;
        }
    }

    private Room CreateRoom(string name) => new(name, this, _environment ?? throw new InvalidOperationException(
        "this registry belongs to no host; call services.AddPeerPigeon() and inject MeshRegistry, or use MeshRegistry.For(system)"));
}
