namespace PeerPigeon.Actors.Rooms;

/// <summary>A singleton service of another package that works, or stores data, for each room. The outbox is one.</summary>
internal interface IRoomParticipant
{
    /// <summary>Called before a listed room is set up, to refuse one that has lost its key.</summary>
    Task CheckListedAsync(MeshHandle room, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Whether another replica has deleted a room since it opened here, so that its name now stands for another tenant.</summary>
    Task<bool> WasDeletedAsync(MeshHandle room, CancellationToken cancellationToken) => Task.FromResult(false);

    /// <summary>Called when a room's set-up has finished, before it connects. It must not block. The host may not have started yet.</summary>
    void OnOpening(MeshHandle room);

    /// <summary>Discards what is stored for a room. The room is closed, cannot open meanwhile, and may never have been open here.</summary>
    /// <param name="scope">A scope whose <see cref="CurrentRoom"/> has the room's name, but no handle.</param>
    Task DeleteAsync(string room, IServiceProvider scope, CancellationToken cancellationToken);
}
