using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Actors.Rooms;

namespace PeerPigeon.Actors;

// The calls for rooms that come from the application's list, and the deletion of any room.
public sealed partial class MeshRegistry
{
    /// <summary>Null unless the host has called <c>AddMeshRooms</c>.</summary>
    internal RoomList? Listed => _environment?.Services?.GetService<RoomList>();

    /// <summary>Why the open rooms differ from the list of the <see cref="IRoomSource"/>. An open room's mesh has its own problems.</summary>
    public IReadOnlyList<Problem> GetProblems() => Listed?.GetProblems() ?? [];

    /// <summary>Reads the <see cref="IRoomSource"/> now. Call it after a tenant was added, changed or removed.</summary>
    /// <remarks>
    /// When it completes, the new rooms are open, and the removed ones have begun to close. A room that fails, or takes more than 30 seconds, is in
    /// <see cref="GetProblems"/> instead. Other replicas see the change at their next read. It passes on an exception of the source.
    /// </remarks>
    /// <param name="cancellationToken">Ends the wait, but not the refresh.</param>
    /// <exception cref="InvalidOperationException">The host has not called <c>AddMeshRooms</c>, or is stopping.</exception>
    public Task RefreshAsync(CancellationToken cancellationToken = default) => RequireList().RefreshAsync(cancellationToken);

    /// <summary>Reads the source, closes a listed room, and opens it with its current options, even if they select another network.</summary>
    /// <remarks>
    /// Only this call moves a room to another network, and only in this process. The former network's documents and messages stay behind; without a
    /// state directory, this replica's copies are lost. It passes on the exceptions of the source and of <c>OpenAsync</c>.
    /// As an exception, a replica with an outbox moves a room by itself if another replica has deleted it, and its name is listed with a new key.
    /// </remarks>
    /// <param name="name">The name of the room.</param>
    /// <param name="cancellationToken">Ends the wait, but not the reopening.</param>
    /// <exception cref="InvalidOperationException">The source does not list the room, or the caller is one of the room's handlers.</exception>
    public async Task ReopenAsync(string name, CancellationToken cancellationToken = default)
    {
        ValidateName(name);
        RequireOutsideHandlers(name);
        RoomList list = RequireList();
        await list.RefreshAsync(cancellationToken);
        ListedRoom room = list.Find(name) ?? throw new InvalidOperationException($"the source does not list a room '{name}'; check its name");
        await room.ReopenAsync().WaitAsync(cancellationToken);
    }

    /// <summary>Closes a room if it is open, and deletes its state directory and its rows in the outbox. This cannot be undone.</summary>
    /// <remarks>
    /// Remove the room from the <see cref="IRoomSource"/> first. Other members keep their copies of its documents, so call it on every replica that
    /// has a state directory. If it fails, call it again. With <c>ShareStatePath</c>, it deletes all of the room's directories that no replica is
    /// using. Other replicas serve the room until their next read of the source, so do not give its name to another tenant.
    /// </remarks>
    /// <param name="name">The name of the room, which need not have been open in this process.</param>
    /// <param name="cancellationToken">Cancels the steps that have not begun.</param>
    /// <returns>Whether the room had a state directory.</returns>
    /// <exception cref="InvalidOperationException">The source still lists the room, or the caller is one of the room's handlers.</exception>
    /// <exception cref="IOException">Another peer is using the state directory, or it cannot be deleted.</exception>
    public Task<bool> DeleteAsync(string name, CancellationToken cancellationToken = default)
    {
        ValidateName(name);
        return DeleteAsync(name, _rooms.GetValueOrDefault(name)?.Options?.ToMeshOptions() ?? new MeshOptions(), cancellationToken);
    }

    /// <summary>Deletes a closed room whose options have their own <see cref="MeshOptions.StatePath"/>.</summary>
    /// <param name="name">The name of the room, which need not have been open in this process.</param>
    /// <param name="options">The options with which it was opened. Only the state path is needed.</param>
    /// <param name="cancellationToken">Cancels the steps that have not begun.</param>
    /// <inheritdoc cref="DeleteAsync(string, CancellationToken)" />
    public async Task<bool> DeleteAsync(string name, MeshOptions options, CancellationToken cancellationToken = default)
    {
        ValidateName(name);
        ArgumentNullException.ThrowIfNull(options);
        RequireOutsideHandlers(name);
        if (Listed is { } list)
        {
            await list.RefreshAsync(cancellationToken);
            if (list.Find(name) is not null)
                throw new InvalidOperationException($"the source still lists the room '{name}', which would open again; remove it there first");
        }

        return await CreateRoom(name).DeleteAsync(options.Freeze(), cancellationToken);
    }

    /// <summary>Creates a scope that has the name of a closed room, but no handle.</summary>
    internal AsyncServiceScope CreateScopeOfClosed(string name) => CreateScope(current => current.Select(name, room: null));

    private RoomList RequireList() =>
        Listed ?? throw new InvalidOperationException("this host has no source of rooms; call services.AddMeshRooms<TSource>()");

    private void RequireOutsideHandlers(string name)
    {
        if (_rooms.GetValueOrDefault(name)?.Handle is { } room && RequestHandler.IsRunningIn(((PeerPigeonMesh)room.Mesh).View.Endpoints))
        {
            throw new InvalidOperationException(
                $"a handler of the room '{name}' cannot wait for it to close, because the room waits for its handlers; use a background service");
        }
    }
}
