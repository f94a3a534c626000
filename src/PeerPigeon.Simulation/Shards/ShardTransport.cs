using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>
/// A proxy for the world's link transport, used by a peer in a shard. Calls and callbacks are queued and take effect slightly later.
/// </summary>
internal sealed class ShardTransport(Shard shard, ILinkTransport links) : ILinkTransport
{
    public string Kind => links.Kind;

    public bool Handles(RawJson offer) => links.Handles(offer);

    public ILinkAttempt Offer(LinkHandshake handshake, ILinkAttemptObserver observer) =>
        new Attempt(shard, observer, attempt => links.Offer(handshake, attempt));

    public ILinkAttempt Answer(LinkHandshake handshake, RawJson offer, ILinkAttemptObserver observer) =>
        new Attempt(shard, observer, attempt => links.Answer(handshake, offer, attempt));

    public ValueTask DisposeAsync()
    {
        shard.PostToWorld(() => _ = links.DisposeAsync().AsTask());
        return ValueTask.CompletedTask;
    }

    private sealed class Attempt : ILinkAttempt, ILinkAttemptObserver
    {
        private readonly Shard _shard;
        private readonly ILinkAttemptObserver _observer;
        private ILinkAttempt _inner = null!;       // accessed only by the world
        private bool _isOver;                      // accessed only by the shard

        public Attempt(Shard shard, ILinkAttemptObserver observer, Func<ILinkAttemptObserver, ILinkAttempt> begin)
        {
            _shard = shard;
            _observer = observer;
            shard.PostToWorld(() => _inner = begin(this));
        }

        public void OnSignal(SignalKind kind, RawJson data) => _shard.PostToWorld(() => _inner.OnSignal(kind, data));

        public void Dispose()
        {
            _isOver = true;
            _shard.PostToWorld(() => _inner.Dispose());
        }

        public void OnEmit(SignalKind kind, RawJson data) => Enter(() => _observer.OnEmit(kind, data));

        public void OnOpened(ILink link) => Enter(() => _observer.OnOpened(new ShardLink(_shard, link)));

        public void OnFailed(string reason) => Enter(() => _observer.OnFailed(reason));

        private void Enter(Action callback) => _shard.PostToShard(() =>
        {
            if (!_isOver)
                callback();
        });
    }
}
