using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Durable.DurableProtocol;

namespace PeerPigeon.Actors;

public sealed partial class PeerPigeonMesh
{
    IMeshQueue IPeerPigeonMesh.Queue => field ??= new MeshQueue(OwnQueue, _view.Queue);

    /// <summary>This peer's queue, without the rows of its outboxes.</summary>
    internal QueueCalls OwnQueue => field ??= new(_calls, _view);

    internal QueueView QueueView => _view.Queue;

    /// <inheritdoc />
    public async Task<IReadOnlyList<PeerId>> ForgetMembersAsync(To members, CancellationToken cancellationToken = default) =>
        await AskQueuesAsync<PeerId[]>(new ForgetMembers(members), cancellationToken);

    /// <summary>The id that the state directory remembers for a name.</summary>
    internal async Task<PeerId?> FindPinnedIdAsync(string name) => (await AskQueuesAsync<PinnedId>(new GetPinnedId(name), CancellationToken.None)).Id;

    /// <inheritdoc cref="RestoreRegistry" />
    internal Task RestoreRegistryAsync(NetworkName home, RestoreRegistry stored, CancellationToken cancellationToken) =>
        CallQueuesAsync<Done>(stored, home, cancellationToken);

    /// <inheritdoc cref="GetAudience" />
    internal Task<AudienceSnapshot> GetAudienceAsync(NetworkName home, CancellationToken cancellationToken) =>
        CallQueuesAsync<AudienceSnapshot>(new GetAudience(), home, cancellationToken);

    async Task IPeerPigeonMesh.WaitForReceiptAsync(string messageId, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(messageId);
        using MeshShutdown.CallScope scope = _view.Ending.CreateScope(CallLimits.OpenEnded, cancellationToken);
        using IDisposable? loan = RequestHandler.CurrentTurn?.Lend(HandlerTurns.Receipts);
        if (_view.Queue.Host.Outboxes.FirstOrDefault(outbox => outbox.Owns(messageId)) is { } owner)
        {
            await QueueCalls.AwaitChangeAsync(owner.WaitAsync(messageId, scope.Token), scope.Token, cancellationToken);
            return;
        }

        while (await AskQueuesAsync<ReceiptState>(new GetReceipt(messageId), cancellationToken) is { Changed: { } changed })
            await QueueCalls.AwaitChangeAsync(changed, scope.Token, cancellationToken);
    }

    // A peer that is still joining may be about to learn of the member or the message, so such a call gets a second try.
    private async Task<T> AskQueuesAsync<T>(IQueueCommand command, CancellationToken cancellationToken)
    {
        try
        {
            return await CallQueuesAsync<T>(command, begunIn: null, cancellationToken);
        }
        catch (MeshException error) when (error.Code is MeshErrors.UnknownPeer or MeshErrors.NotFound && Volatile.Read(ref _isActive))
        {
            await WaitForJoinAsync(To.Any, cancellationToken);
            return await CallQueuesAsync<T>(command, begunIn: null, cancellationToken);
        }
    }

    private Task<T> CallQueuesAsync<T>(IQueueCommand command, NetworkName? begunIn, CancellationToken cancellationToken) =>
        _calls.PublishAsync<T>(new MeshProtocol.UseQueues(command) { Network = begunIn }, cancellationToken);

    private async Task WaitForJoinAsync(To wanted, CancellationToken cancellationToken)
    {
        try
        {
            if (wanted.MemberName is not null)
                await _messaging.ResolveAsync(wanted, cancellationToken);
            else if (wanted.MemberId is { } id && _view.Status.NodeType == NodeType.Leaf)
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
