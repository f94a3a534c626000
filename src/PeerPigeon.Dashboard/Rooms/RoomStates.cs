using System.Collections.Concurrent;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Rooms;

namespace PeerPigeon.Dashboard.Rooms;

/// <summary>Keeps the state of each room's pages from its opening to its closing, so that its log has what happened before anybody looked.</summary>
internal sealed class RoomStates(DashboardOptions options, TimeProvider time) : IRoomParticipant
{
    private readonly ConcurrentDictionary<MeshHandle, Lazy<DashboardState>> _states = [];

    public DashboardState Of(MeshHandle room) => _states.GetOrAdd(room, opened => new Lazy<DashboardState>(() => Create(opened))).Value;

    public void OnOpening(MeshHandle room)
    {
        if (options is { AuthorizeRoom: not null, Mesh: null, KeepsHistory: true })
            Of(room);
    }

    public Task DeleteAsync(string room, IServiceProvider scope, CancellationToken cancellationToken) => Task.CompletedTask;

    private DashboardState Create(MeshHandle room)
    {
        DashboardState state = new(options, room, time);
        _ = ReleaseWhenClosedAsync(room, state);
        return state;
    }

    private async Task ReleaseWhenClosedAsync(MeshHandle room, DashboardState state)
    {
        await room.Closed.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        _states.TryRemove(room, out _);

        // Not the control, because a page may be waiting for a command. It holds no resources.
        state.Mesh!.Dispose();
    }
}
