using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Mesh;

namespace PeerPigeon.Actors.Documents;

/// <summary>Delays the reads of a joining peer, so that it does not report absence before it has looked.</summary>
/// <remarks>A read waits outside the storage actor and the limit of calls in flight, so other calls continue.</remarks>
/// <param name="storage">The calls of one bucket.</param>
/// <param name="calls">Sends the waits.</param>
/// <param name="view">Reports whether the mesh is connecting.</param>
internal sealed class CatchUpReads(StorageCalls storage, MeshCalls calls, MeshView view)
{
    // A peer that is still downloading reports nothing as absent. Its reads wait for this many times storage.catch-up-timeout, and then fail.
    private const int TimeoutsUntilBusy = 10;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    /// <summary>How far a result can be relied on before the peer has caught up.</summary>
    public enum Finding
    {
        /// <summary>The document was found, or the listing shows the progress of a download.</summary>
        Complete,

        /// <summary>Some entries were found, but more may be on their way.</summary>
        Partial,

        /// <summary>Nothing was found.</summary>
        Nothing,
    }

    private bool IsPending => storage.CatchUp == CatchUpState.Pending;

    private bool MayHaveRefusedIt => storage.State is { LacksMemory: true } && view.Status.ConnectedCount > 0;

    /// <exception cref="MeshException">The read is refused, the host is stopping, or the peer has found nothing and is still catching up.</exception>
    public async Task<T> ReadAsync<T>(StorageProtocol.ICommand command, Func<T, Finding> judge, CancellationToken stop)
    {
        try
        {
            return await ReadOrWaitAsync(command, judge, stop);
        }
        catch (MeshException interrupted) when (interrupted.Code is MeshErrors.NotConnected or MeshErrors.Internal && view.Ending.HasBegun)
        {
            throw MeshShutdown.HasEnded();
        }
    }

    /// <summary>Call it when a read has found nothing. A peer that is cut off relies on its own copy, unless it has never had one.</summary>
    /// <exception cref="MeshException">The peer has started without stored data, and has not reached its network since.</exception>
    public static void RequireOwnCopy(MeshView view, CatchUpState state)
    {
        bool hasLooked = state is CatchUpState.Compared or CatchUpState.Alone;
        bool startsEmpty = view.Endpoints.Context?.Mesh is { HasState: false } or { Settings.IsStateTemporary: true };
        if (startsEmpty && !hasLooked && view.IsCutOff)
        {
            throw new MeshException(
                MeshErrors.Busy,
                "nothing was found, but this peer has started without stored data and cannot reach its hub; read again when it is connected");
        }
    }

    private async Task<T> ReadOrWaitAsync<T>(StorageProtocol.ICommand command, Func<T, Finding> judge, CancellationToken stop)
    {
        StorageCalls home = storage.InCurrentNetwork();
        TimeSpan waited = TimeSpan.Zero;
        while (true)
        {
            bool wasPending = IsPending;
            T result = await home.AskAsync<T>(command, stop);
            Finding finding = judge(result);
            if (finding == Finding.Nothing && MayHaveRefusedIt)
                throw ShortOfMemory();
            if (finding == Finding.Nothing)
                RequireOwnCopy(view, storage.CatchUp);
            bool mayBeIncomplete = finding != Finding.Complete && (wasPending || IsPending);
            if (!mayBeIncomplete || !MayWait(finding))
                return result;

            // An empty result is cheap to read again, and may be the next to arrive.
            do
            {
                if (view.Ending.HasBegun)
                    return finding == Finding.Partial ? result : throw MeshShutdown.HasEnded();
                if (finding == Finding.Nothing && waited >= view.Documents.CatchUpTimeout * TimeoutsUntilBusy)
                    throw StillDownloading(waited);
                await calls.AskAsync<StorageProtocol.CaughtUp>(
                    new MeshProtocol.UseStorage(new StorageProtocol.AwaitCatchUp(Interval)) { Bucket = storage.Scope }, stop);
                waited += Interval;
                if (finding == Finding.Partial && waited >= view.Documents.CatchUpTimeout && storage.State is { } state)
                    state.IsSlow = true;
            }
            while (finding == Finding.Partial && IsPending && MayWait(finding));
        }
    }

    private MeshException StillDownloading(TimeSpan waited) => new(
        MeshErrors.Busy,
        $"nothing was found after {waited.TotalSeconds:0} s, but this peer is still downloading bucket '{storage.Scope}'; "
        + "call WaitUntilCaughtUpAsync first, or read again later")
    {
        IsCatchingUp = true,
    };

    private MeshException ShortOfMemory() => new(
        MeshErrors.Busy,
        $"nothing was found, but this room has refused documents of bucket '{storage.Scope}' for lack of memory; {RoomMemory.Remedy}");

    private bool MayWait(Finding finding) => view.IsConnecting && !(finding == Finding.Partial && storage.State?.IsSlow == true);
}
