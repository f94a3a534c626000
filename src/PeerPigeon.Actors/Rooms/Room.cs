using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Actors.Hosting;

namespace PeerPigeon.Actors.Rooms;

/// <summary>The life cycle of a mesh that is opened at run time. It holds its name from the start of the opening to the end of the closing.</summary>
internal sealed class Room
{
    private readonly MeshRegistry _registry;
    private readonly IRoomEnvironment _environment;
    private readonly TaskCompletionSource _closing = new(), _released = new();
    private readonly Lazy<Task> _closed;
    private MeshHost? _mesh;
    private volatile bool _hasOpened;

    public Room(string name, MeshRegistry registry, IRoomEnvironment environment)
    {
        Name = name;
        _registry = registry;
        _environment = environment;
        _closed = new(() => Detached.Run(ReleaseAsync, environment.Scheduler));
    }

    public string Name { get; }

    /// <summary>The options that it was opened with; null before that.</summary>
    public PeerOptions? Options { get; private set; }

    /// <summary>Null until the mesh has started.</summary>
    public MeshHandle? Handle { get; private set; }

    /// <summary>Whether the room was disposed, its mesh has ended, or its opening was cancelled or has failed.</summary>
    public bool IsClosing => _closing.Task.IsCompleted;

    public Task Closing => _closing.Task;

    public Task Released => _released.Task;

    public bool IsOpen => _hasOpened && !IsClosing;

    /// <summary>Null until the mesh has started.</summary>
    public QueueView? Queue => _mesh?.Mesh.QueueView;

    private IEnumerable<IRoomParticipant> Participants => _environment.Services?.GetServices<IRoomParticipant>() ?? [];

    public Task<MeshHandle> OpenAsync(PeerOptions options, string? defaultNetwork, Func<MeshHandle, Task> setUp, CancellationToken cancellationToken)
    {
        PeerOptions ofRoom = options with { RoomNetworkName = defaultNetwork, IsRoom = true };
        Options = ofRoom;
        return Detached.Run(() => StartAsync(ofRoom, setUp, cancellationToken), _environment.Scheduler);
    }

    /// <summary>Instead of opening, closes the room that has the name, and holds the name until everything that it has stored is deleted.</summary>
    /// <returns>Whether it had a state directory.</returns>
    public Task<bool> DeleteAsync(PeerOptions options, CancellationToken cancellationToken)
    {
        _closing.SetResult();      // an opening waits for a room that is closing
        return Detached.Run(() => DeleteStoredAsync(options, cancellationToken), _environment.Scheduler);
    }

    public Task CloseAsync()
    {
        _closing.TrySetResult();
        return _closed.Value;
    }

    private async Task<MeshHandle> StartAsync(PeerOptions options, Func<MeshHandle, Task> setUp, CancellationToken cancellationToken)
    {
        try
        {
            await using (cancellationToken.UnsafeRegister(_ => _closing.TrySetResult(), null))
            {
                await ReserveNameAsync(cancellationToken);
                _mesh = await _environment.StartAsync(Name, options);

                // Without a host, a relative path starts at the current directory, which may change before the room is deleted.
                if (_environment.Services is null)
                    Options = _mesh.GivenOptions;
                Handle = new(this, _mesh, _environment.Services);
                _mesh.Mesh.View.Messaging.LogScope = RoomLogScope.Create(_environment.Services, Name);
                _mesh.Mesh.QueueView.ChangeHost(host => host with { OtherRooms = ListOtherRooms() });
                _mesh.Mesh.View.Ending.Ended.UnsafeRegister(static room => _ = ((Room)room!).CloseAsync(), this);
                ThrowIfClosing(cancellationToken);

                Task prepared = PrepareAsync(_mesh, setUp);
                await Task.WhenAny(prepared, _closing.Task);
                ThrowIfClosing(cancellationToken);
                await prepared;
                foreach (IRoomParticipant participant in Participants)
                    participant.OnOpening(Handle);
                await _mesh.AutoConnectAsync();
            }

            // In this order, so that either this check or BeginClosing sees the other's write.
            Interlocked.Exchange(ref _hasOpened, true);
            ThrowIfClosing(cancellationToken);
            return Handle;
        }
        catch
        {
            await Task.WhenAny(CloseAsync());      // the caller needs the first error
            throw;
        }
    }

    // An iterator, so that each enumeration finds the rooms that are open then.
    private IEnumerable<QueueSnapshot> ListOtherRooms()
    {
        foreach (QueueView other in _registry.Queues.Where(other => other != Queue))
            yield return other.Snapshot;
    }

    // A restarting actor closes its room in PostStop, which cannot wait, and opens it again in PreStart.
    private async Task ReserveNameAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        for (Room owner = _registry.Reserve(this); owner != this; owner = _registry.Reserve(this))
        {
            if (!owner.IsClosing)
                throw new InvalidOperationException($"a room '{Name}' is already open; use its handle, close it first, or choose another name");
            await owner.Released.WaitAsync(cancellationToken);
        }
    }

    private async Task<bool> DeleteStoredAsync(PeerOptions options, CancellationToken cancellationToken)
    {
        try
        {
            cancellationToken.ThrowIfCancellationRequested();
            for (Room owner = _registry.Reserve(this); owner != this; owner = _registry.Reserve(this))
            {
                owner.BeginClosing();
                await owner.Released.WaitAsync(cancellationToken);
            }

            bool hadState = _environment.DeleteState(Name, options);
            foreach (IRoomParticipant participant in Participants)
            {
                await using AsyncServiceScope scope = _registry.CreateScopeOfClosed(Name);
                await participant.DeleteAsync(Name, scope.ServiceProvider, cancellationToken);
            }

            return hadState;
        }
        finally
        {
            await CloseAsync();
        }
    }

    // A room that is still opening closes itself when it sees the signal, and one that is being deleted has no mesh.
    private void BeginClosing()
    {
        _closing.TrySetResult();
        if (_hasOpened)
            _ = CloseAsync();
    }

    private async Task PrepareAsync(MeshHost mesh, Func<MeshHandle, Task> setUp)
    {
        await setUp(Handle!);
        // The reply follows the subscriptions that the callback has sent.
        await mesh.PubSub!.Mediator.Ask<ActorIdentity>(new Identify(null), Timeout.InfiniteTimeSpan, mesh.Mesh.View.Ending.Ended);
    }

    private void ThrowIfClosing(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (IsClosing)
            throw new InvalidOperationException($"the room '{Name}' was disposed, or its host has stopped, while it was opening");
    }

    private async Task ReleaseAsync()
    {
        try
        {
            if (_mesh is not null)
                await _environment.CloseAsync(Name, _mesh);
        }
        finally
        {
            _registry.Release(this);
            _released.SetResult();
        }
    }
}
