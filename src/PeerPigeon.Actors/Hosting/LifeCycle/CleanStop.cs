using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Actors.Durable;

namespace PeerPigeon.Actors.Hosting;

/// <summary>The steps by which a mesh whose handlers have drained leaves its network without losing what it has accepted.</summary>
/// <param name="mediator">Null if the mesh has none yet.</param>
internal sealed class CleanStop(PeerPigeonMesh mesh, IActorRef? mediator, TimeProvider timers, ILoggingAdapter log)
{
    private static readonly TimeSpan LastCallsTimeout = TimeSpan.FromSeconds(2), DisconnectTimeout = TimeSpan.FromSeconds(6);

    // The host's timeout usually ends a hand-over sooner. Even after it, a member gets the time to say that it has the documents.
    private static readonly TimeSpan MaxHandOverTime = TimeSpan.FromMinutes(5), LastAnswerTimeout = TimeSpan.FromMilliseconds(250);

    private readonly MeshView _view = mesh.View;

    private CancellationToken Ended => _view.Ending.Ended;

    /// <param name="timeout">Ends the sending.</param>
    public async Task RunAsync(CancellationToken timeout)
    {
        await timers.WaitAtMostAsync(FinishCallsAsync(), LastCallsTimeout, Ended);
        if (_view.Endpoints.Context is { Mesh.HasState: false })
            mesh.RefuseDocumentWrites();
        await CommitQueueAsync();
        await mesh.FlushFinallyAsync(timeout);
        await HandOverDocumentsAsync(timeout);
        if (_view.Documents.Snapshot.OnlyInMemory is > 0 and var changes)
            MeshLog.DocumentsNotShared.To(log, changes);
        await timers.WaitAtMostAsync(mesh.DisconnectAsync(CancellationToken.None), DisconnectTimeout, Ended);
        await CommitQueueAsync();
        await CommitDocumentsAsync();
    }

    // An actor cannot await the calls that it makes in PostStop. They are in the mediator's mailbox, or on their way to the mesh.
    private async Task FinishCallsAsync()
    {
        await timers.AskAtMostAsync(mediator, new Identify(null), LastCallsTimeout, Ended);
        await mesh.FinishCallsAsync();
    }

    // A mesh that the application has disconnected cannot know what the other members have.
    private async Task HandOverDocumentsAsync(CancellationToken timeout)
    {
        if (!_view.Documents.Snapshot.HasEntriesInMemory || !_view.Status.IsActive)
            return;
        IActorRef? storage = _view.Documents.Actor;
        Task handedOver = timers.AskAtMostAsync(storage, new StorageProtocol.HandOverDocuments(), MaxHandOverTime, Ended);
        await timers.WaitAtMostAsync(handedOver, Timeout.InfiniteTimeSpan, timeout);
        await timers.WaitAtMostAsync(handedOver, LastAnswerTimeout, Ended);
        await timers.AskAtMostAsync(storage, new StorageProtocol.ReportLastCopies(), LastCallsTimeout, Ended);
    }

    // Otherwise the durable messages that the drained handlers have completed would be delivered again after the next start.
    private Task CommitQueueAsync()
    {
        if (_view.Queue.Snapshot.Usage is null)
            return Task.CompletedTask;
        MeshProtocol.UseQueues commit = new(new DurableProtocol.CommitQueue());
        return timers.AskAtMostAsync(_view.Queue.Durable, commit, LastCallsTimeout, Ended);
    }

    // Other members may already count this peer's copies of their documents.
    private Task CommitDocumentsAsync() =>
        timers.AskAtMostAsync(_view.Documents.Actor, new StorageProtocol.CommitDocuments(), LastCallsTimeout, Ended);
}
