using System.Text;
using PeerPigeon.Actors.Internal.Base.Context;
using PeerPigeon.Actors.Internal.Base.Queues;
using PeerPigeon.Actors.Internal.Base.Settings;
using PeerPigeon.Actors.Internal.Composition.Calls;
using PeerPigeon.Actors.Internal.Composition.Telemetry;
using PeerPigeon.Actors.Internal.Features.Durable;
using PeerPigeon.Actors.Internal.Features.Messaging;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Internal.Features.Documents.StorageProtocol;

namespace PeerPigeon.Actors;

public sealed partial class PeerPigeonMesh
{
    private const int MaxAskedServers = 2;

    IMeshQueue IPeerPigeonMesh.Queue => field ??= new QueueCalls(_calls, _view);

    internal QueueView QueueView => _view.Queue;

    /// <inheritdoc />
    public async Task<IReadOnlyList<PeerId>> ForgetMembersAsync(To members, CancellationToken cancellationToken = default) =>
        await AskQueuesAsync<PeerId[]>(new FormerAddressees.ForgetMembers(members), cancellationToken);

    /// <summary>The id that the state directory remembers for a name.</summary>
    internal async Task<PeerId?> FindPinnedIdAsync(string name) => (await AskQueuesAsync<PinnedId>(new GetPinnedId(name), CancellationToken.None)).Id;

    Task<EnqueuedMessage> IPeerPigeonMesh.EnqueueAsync<T>(
        To to, string topic, T value, TimeSpan expiresIn, CallOptions? options, CancellationToken cancellationToken) =>
        EnqueueAsync(to, to.IsAll, topic, value, expiresIn, options ?? CallOptions.Default, cancellationToken);

    Task<EnqueuedMessage> IPeerPigeonMesh.EnqueueAllAsync<T>(
        To to, string topic, T value, TimeSpan expiresIn, CallOptions? options, CancellationToken cancellationToken) =>
        EnqueueAsync(to, isForAll: true, topic, value, expiresIn, options ?? CallOptions.Default, cancellationToken);

    async Task IPeerPigeonMesh.WaitForReceiptAsync(string messageId, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(messageId);
        using MeshShutdown.CallScope scope = _view.Ending.CreateScope(CallLimits.OpenEnded, cancellationToken);
        while (await AskQueuesAsync<ReceiptState>(new GetReceipt(messageId), cancellationToken) is { Changed: { } changed })
        {
            try
            {
                await changed.WaitAsync(scope.Token);
                await Task.Yield();      // the durable actor completes that task
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                throw MeshShutdown.HasEnded();
            }
        }
    }

    private async Task<EnqueuedMessage> EnqueueAsync<T>(
        To to, bool isForAll, string topic, T value, TimeSpan expiresIn, CallOptions options, CancellationToken cancellationToken)
    {
        long lifetime = DurableId.LifetimeOf(expiresIn);
        cancellationToken.ThrowIfCancellationRequested();
        var operation = SendOperation.Enqueue(topic, _view);
        try
        {
            Enqueue command = new(to, _messaging.Payload(topic, value, options, isDurable: true), lifetime, options) { IsForAll = isForAll };
            NetworkName home = options.Network ?? OriginalNetworkName;
            if (isForAll)
                await LearnSelectionAsync(to, cancellationToken);
            try
            {
                return await AskQueuesAsync<EnqueuedMessage>(command, cancellationToken, home);
            }
            catch (MeshException error) when (error.Code == MeshErrors.UnknownPeer && to.IsSingle)
            {
                if (!await TryFetchKeyAsync(to, home, cancellationToken))
                    throw;
                return await AskQueuesAsync<EnqueuedMessage>(command, cancellationToken, home);
            }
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

    // A leaf has not seen most members, but its servers remember them while they are offline.
    private async Task<bool> TryFetchKeyAsync(To member, NetworkName home, CancellationToken cancellationToken)
    {
        if (_view.Status.NodeType != NodeType.Leaf || _view.Managed is not null || home != OriginalNetworkName)
            return false;
        byte[] query = Encoding.UTF8.GetBytes(member.MemberName ?? member.MemberId!.Value.ToLowerCase().ToString());
        foreach (PeerIdentity server in _view.Overlay.LinksOf(home).Entries.Keys.Take(MaxAskedServers))
        {
            try
            {
                MessagingProtocol.Answer answer = await _messaging.AskBuiltInAsync(server.Id, ServiceNames.Address, query, new(), cancellationToken);
                MeshProtocol.UseStorage add = new(new AddressBook.AddKey(member, Encoding.UTF8.GetString(answer.Body.Span))) { Network = home };
                if (!answer.Body.IsEmpty && await _calls.AskAsync<bool>(add, cancellationToken))
                    return true;
            }
            catch (MeshException)
            {
                // The next server may know the member. Otherwise the caller reports that it is unknown.
            }
        }

        return false;
    }

    // A leaf knows only the members that it has asked for.
    private async Task LearnSelectionAsync(To members, CancellationToken cancellationToken)
    {
        MeshStatus status = _view.Status;
        if (!Volatile.Read(ref _isActive) || status.IsInFallbackMode || status.NodeType != NodeType.Leaf)
            return;
        try
        {
            await _messaging.LearnMembersAsync(members, cancellationToken);
        }
        catch (MeshException)
        {
            // The message goes to the members that are known, and the result lists them.
        }
    }

    // A peer that is still joining may be about to learn of the addressee or the message, so such a call gets a second try.
    private async Task<T> AskQueuesAsync<T>(ICommand command, CancellationToken cancellationToken, NetworkName? begunIn = null)
    {
        MeshProtocol.UseStorage call = new(command) { Network = begunIn };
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
