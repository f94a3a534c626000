namespace PeerPigeon.Actors.Rooms;

/// <summary>The handle that a service scope provides. The container disposes it with the scope, which must not close the room.</summary>
/// <remarks>The container calls the interfaces. An application that calls <see cref="MeshHandle.DisposeAsync"/> still closes the room.</remarks>
internal sealed class ScopedMeshHandle(MeshHandle room) : MeshHandle(room), IAsyncDisposable, IDisposable
{
    /// <returns>Null in a scope without a room, as for a service that is not registered.</returns>
    public static MeshHandle? Of(CurrentRoom current) => current.IsSelected ? new ScopedMeshHandle(current.Handle) : null;

    ValueTask IAsyncDisposable.DisposeAsync() => default;

    // Without it, a scope that is disposed synchronously would throw.
    void IDisposable.Dispose()
    {
    }
}
