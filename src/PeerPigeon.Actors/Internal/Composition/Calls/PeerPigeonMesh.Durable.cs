using PeerPigeon.Protocol;
using static PeerPigeon.Actors.StorageProtocol;

namespace PeerPigeon.Actors;

public sealed partial class PeerPigeonMesh
{
    IMeshQueue IPeerPigeonMesh.Queue => field ??= new QueueCalls(_calls);

    internal QueueView QueueView => _view.Queue;

    /// <summary>The id that the state directory remembers for a name.</summary>
    internal async Task<PeerId?> FindPinnedIdAsync(string name) => (await AskQueuesAsync<PinnedId>(new GetPinnedId(name), CancellationToken.None)).Id;

    async Task<EnqueuedMessage> IPeerPigeonMesh.EnqueueAsync<T>(
        To to, string topic, T value, TimeSpan expiresIn, CallOptions? options, CancellationToken cancellationToken)
    {
        if (expiresIn <= TimeSpan.Zero || expiresIn > DurableId.MaxLifetime)
            throw new ArgumentOutOfRangeException(nameof(expiresIn), expiresIn, "expiresIn must be positive and at most 365 days");
        cancellationToken.ThrowIfCancellationRequested();
        options ??= CallOptions.Default;
        var operation = SendOperation.Enqueue(topic, _view);
        try
        {
            TopicPayload payload = _messaging.Payload(topic, value, options, isDurable: true);
            return await AskQueuesAsync<EnqueuedMessage>(new Enqueue(to, payload, expiresIn, options), cancellationToken);
        }
        catch (Exception error)
        {
            operation.Fail(error);
            throw;
        }
        finally
        {
            operation.End();
        }
    }

    async Task IPeerPigeonMesh.WaitForReceiptAsync(string messageId, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(messageId);
        using MeshShutdown.CallScope scope = _view.Ending.CreateScope(CallLimits.OpenEnded, cancellationToken);
        while (await AskQueuesAsync<ReceiptState>(new GetReceipt(messageId), cancellationToken) is { Changed: { } changed })
        {
            try
            {
                await changed.WaitAsync(scope.Token);
                await Task.Yield();      // the storage actor completes that task
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                throw MeshShutdown.HasEnded();
            }
        }
    }

    // A peer that is still joining may be about to learn of the addressee or the message, so such a call gets a second try.
    private async Task<T> AskQueuesAsync<T>(ICommand command, CancellationToken cancellationToken)
    {
        MeshProtocol.UseStorage call = new(command) { Network = command is Enqueue enqueue ? enqueue.Options.Network ?? OriginalNetworkName : null };
        try
        {
            return await _calls.PublishAsync<T>(call, cancellationToken);
        }
        catch (MeshException error) when (error.Code is MeshErrors.UnknownPeer or MeshErrors.NotFound && Volatile.Read(ref _isActive))
        {
            await WaitForJoinAsync();
            return await _calls.PublishAsync<T>(call, cancellationToken);
        }

        async Task WaitForJoinAsync()
        {
            try
            {
                if (command is Enqueue { To: { MemberName: not null } to })
                    await _messaging.ResolveAsync(to, cancellationToken);
                else if (command is Enqueue { To.MemberId: { } id } && _view.Status.NodeType == NodeType.Leaf)
                    await _messaging.LearnAsync(id, cancellationToken);
                else
                    await Storage.WaitUntilCaughtUpAsync(CallOptions.Default.Timeout, cancellationToken);
            }
            catch (MeshException)
            {
                // The second try reports the error that applies to durable messages.
            }
        }
    }
}
