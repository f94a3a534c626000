using System.Text;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Durable.DurableProtocol;

namespace PeerPigeon.Actors;

public sealed partial class PeerPigeonMesh
{
    private const int MaxAskedServers = 2;

    Task<EnqueuedMessage> IPeerPigeonMesh.EnqueueAsync<T>(
        To to, string topic, T value, TimeSpan expiresIn, CallOptions? options, CancellationToken cancellationToken) =>
        EnqueueAsync(to, to.IsAll, topic, value, expiresIn, options, cancellationToken);

    Task<EnqueuedMessage> IPeerPigeonMesh.EnqueueAllAsync<T>(
        To to, string topic, T value, TimeSpan expiresIn, CallOptions? options, CancellationToken cancellationToken) =>
        EnqueueAsync(to, isForAll: !to.IsForSubscribers, topic, value, expiresIn, options, cancellationToken);

    async Task<IReadOnlyList<EnqueuedMessage>> IPeerPigeonMesh.EnqueueBatchAsync(
        IEnumerable<MeshPubSub.Enqueue> messages, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(messages);
        cancellationToken.ThrowIfCancellationRequested();
        NetworkName home = OriginalNetworkName;
        using EnqueueCall call = new(_messaging, _view);
        EnqueueBatch? batch = null;
        try
        {
            call.AddRange(messages);
            cancellationToken.ThrowIfCancellationRequested();
            batch = call.ToBatch();
            if (batch.Messages is not [var first, ..])
                return [];
            return await SubmitAsync<EnqueuedMessage[]>(batch, batch.Messages, first.Options.Network ?? home, cancellationToken);
        }
        catch (Exception error)
        {
            call.Fail(error);
            if (batch is not null && error is MeshException { BatchIndex: not null } refusal)
                throw refusal.ForBatch();
            throw;
        }
    }

    private async Task<EnqueuedMessage> EnqueueAsync(
        To to, bool isForAll, string topic, object? value, TimeSpan expiresIn, CallOptions? options, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        NetworkName home = options?.Network ?? OriginalNetworkName;
        using EnqueueCall call = new(_messaging, _view);
        try
        {
            Enqueue message = call.Add(to, topic, value, expiresIn, options);
            if (isForAll)
            {
                await LearnSelectionAsync(to, cancellationToken);
                return await SubmitAsync<EnqueuedMessage>(message, [message], home, cancellationToken);
            }

            EnqueueBatch batch = call.ToBatch();
            return (await SubmitAsync<EnqueuedMessage[]>(batch, batch.Messages, home, cancellationToken))[0];
        }
        catch (Exception error)
        {
            call.Fail(error);
            throw;
        }
    }

    // Each unknown addressee gets two more tries: after this peer has joined, and after a leaf has asked its servers.
    private async Task<T> SubmitAsync<T>(IQueueCommand command, Enqueue[] messages, NetworkName home, CancellationToken cancellationToken)
    {
        Dictionary<To, int>? failures = null;
        while (true)
        {
            try
            {
                return await CallQueuesAsync<T>(command, home, cancellationToken);
            }
            catch (MeshException error) when (error.Code == MeshErrors.UnknownPeer)
            {
                To unknown = messages[error.BatchIndex ?? 0].To;
                failures ??= [];
                failures[unknown] = failures.GetValueOrDefault(unknown) + 1;
                if (!await TryLearnAsync(unknown, failures[unknown], home, cancellationToken))
                    throw;
            }
        }
    }

    /// <returns>Whether another try may succeed.</returns>
    private async Task<bool> TryLearnAsync(To addressee, int failures, NetworkName home, CancellationToken cancellationToken)
    {
        if (failures == 1 && Volatile.Read(ref _isActive))
        {
            await WaitForJoinAsync(addressee, cancellationToken);
            return true;
        }

        return failures <= 2 && addressee.IsSingle && await TryFetchKeyAsync(addressee, home, cancellationToken);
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
                MessagingProtocol.Answer answer = await _messaging.AskBuiltInAsync(
                    server.Id, ServiceNames.Address, query, new CallOptions(), cancellationToken);
                MeshProtocol.UseQueues add = new(new AddMemberKey(member, Encoding.UTF8.GetString(answer.Body.Span))) { Network = home };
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
}
