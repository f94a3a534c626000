using System.Collections.Immutable;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>A proxy for the world's signaling connector, used by a peer in a shard.</summary>
internal sealed class ShardSignaling(Shard shard, ISignalingConnector hubs) : ISignalingConnector
{
    public Task<ISignalingConnection> ConnectAsync(Uri hub, PeerId self, CancellationToken stop) =>
        AskAsync(
            abandoned => hubs.ConnectAsync(hub, self, abandoned), connection => (ISignalingConnection)new Connection(shard, connection),
            late => late.Close("abandoned"), stop);

    public Task<ImmutableArray<NetworkListing>> ListNetworksAsync(Uri hub, CancellationToken stop) =>
        AskAsync(abandoned => hubs.ListNetworksAsync(hub, abandoned), listed => listed, _ => { }, stop);

    // The inner task and its continuations complete in the world; the returned task and its continuations complete in the shard.
    private Task<TResult> AskAsync<T, TResult>(
        Func<CancellationToken, Task<T>> ask, Func<T, TResult> wrap, Action<TResult> tooLate, CancellationToken stop)
    {
        var answer = new TaskCompletionSource<TResult>();
        var abandoned = new CancellationTokenSource();
        CancellationTokenRegistration registration = stop.Register(() =>
        {
            answer.TrySetCanceled(stop);
            shard.PostToWorld(abandoned.Cancel);
        });
        shard.PostToWorld(() => ask(abandoned.Token).ContinueWith(
            asked => shard.PostToShard(() =>
            {
                registration.Dispose();
                if (asked.IsCompletedSuccessfully)
                {
                    TResult result = wrap(asked.Result);
                    if (!answer.TrySetResult(result))
                        tooLate(result);
                }
                else if (asked.Exception is { } failure)
                    answer.TrySetException(failure.InnerExceptions);
                else
                    answer.TrySetCanceled(stop);
            }),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default));
        return answer.Task;
    }

    private sealed class Connection(Shard shard, ISignalingConnection connection) : ISignalingConnection, ISignalingReceiver
    {
        private ISignalingReceiver? _receiver;
        private bool _isClosed;

        public long PendingBytes => 0;

        public void Start(ISignalingReceiver receiver)
        {
            _receiver = receiver;
            shard.PostToWorld(() => connection.Start(this));
        }

        public SendOutcome TrySend(ReadOnlyMemory<byte> utf8)
        {
            if (_isClosed)
                return SendOutcome.Closed;
            shard.PostToWorld(() =>
            {
                // The shard has already been given SendOutcome.Sent, so the only way to report this is to close.
                if (connection.TrySend(utf8) == SendOutcome.Full)
                    connection.Close("too much at once");
            });
            return SendOutcome.Sent;
        }

        public void Close(string reason)
        {
            _isClosed = true;
            shard.PostToWorld(() => connection.Close(reason));
        }

        void ISignalingReceiver.OnMessage(ReadOnlyMemory<byte> utf8, Action? release)
        {
            release?.Invoke();
            shard.PostToShard(() => _receiver!.OnMessage(utf8, release: null));
        }

        void ISignalingReceiver.OnClosed(int? code, string reason) => shard.PostToShard(() =>
        {
            _isClosed = true;
            _receiver!.OnClosed(code, reason);
        });
    }
}
