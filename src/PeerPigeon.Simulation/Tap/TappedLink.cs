using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>
/// Wraps one end of an in-memory link and reports every frame to the observers. It may drop gossip and gossip control frames to simulate loss, but
/// never handshakes or other link control.
/// </summary>
internal sealed class TappedLink(SimulatedWorld world, Participant owner, Participant remote, ILink link) : ILink, ILinkReceiver
{
    private ILinkReceiver? _receiver;

    public DateTimeOffset OpenedAt { get; } = world.Now;

    public Participant Owner => owner;

    public Participant RemotePeer => remote;

    public PeerId Local => link.Local;

    public PeerId Remote => link.Remote;

    public NetworkName Network => link.Network;

    public string Kind => link.Kind;

    public bool IsProven => link.IsProven;

    public bool IsSealed => link.IsSealed;

    public long PendingBytes => link.PendingBytes;

    public long UnsentBytes => link.UnsentBytes;

    public long FrameProgress => link.FrameProgress;

    public long SendLimit => link.SendLimit;

    public int MaxFrameBytes => link.MaxFrameBytes;

    public long BytesIn => link.BytesIn;

    public long BytesOut => link.BytesOut;

    public void Start(ILinkReceiver receiver)
    {
        _receiver = receiver;
        link.Start(this);
    }

    public SendOutcome TrySend(LinkFrame frame)
    {
        world.Observers.LinkSent(new(owner, remote, Network, frame.Payload, frame.IsBinary));
        if (world.Loses(frame))
            return SendOutcome.Sent;
        return link.TrySend(frame);
    }

    public void Close(string reason)
    {
        owner.LinkClosed(this);
        link.Close(reason);
    }

    public void OnFrame(InboundFrame frame)
    {
        world.Observers.LinkArrived(new(remote, owner, Network, frame.Payload, frame.IsBinary));
        if (owner.Reader is { } reader)
            reader.Add(this, frame.Payload.Length, () => _receiver!.OnFrame(frame));
        else
            _receiver!.OnFrame(frame);
    }

    public void OnClosed(string reason)
    {
        if (owner.Reader is { } reader)
            reader.Add(this, bytes: 0, () => ReadEnd(reason));
        else
            ReadEnd(reason);
    }

    private void ReadEnd(string reason)
    {
        owner.LinkClosed(this);
        _receiver!.OnClosed(reason);
    }
}

/// <summary>Wraps an in-memory transport so that each of its links is a <see cref="TappedLink"/>.</summary>
internal sealed class TappedTransport(SimulatedWorld world, Participant owner, ILinkTransport inner) : ILinkTransport
{
    public string Kind => inner.Kind;

    public bool Handles(RawJson offer) => inner.Handles(offer);

    public ILinkAttempt Offer(LinkHandshake handshake, ILinkAttemptObserver observer) =>
        new Attempt(this, observer, attempt => inner.Offer(handshake, attempt));

    public ILinkAttempt Answer(LinkHandshake handshake, RawJson offer, ILinkAttemptObserver observer) =>
        new Attempt(this, observer, attempt => inner.Answer(handshake, offer, attempt));

    public ValueTask DisposeAsync() => inner.DisposeAsync();

    private TappedLink Tap(ILink link)
    {
        var tapped = new TappedLink(world, owner, world.Find(link.Remote), link);
        owner.LinkOpened(tapped);
        return tapped;
    }

    private sealed class Attempt : ILinkAttempt, ILinkAttemptObserver
    {
        private readonly TappedTransport _transport;
        private readonly ILinkAttemptObserver _observer;
        private readonly ILinkAttempt _inner;
        private TappedLink? _opened;

        public Attempt(TappedTransport transport, ILinkAttemptObserver observer, Func<ILinkAttemptObserver, ILinkAttempt> begin)
        {
            _transport = transport;
            _observer = observer;
            _inner = begin(this);
        }

        public void OnSignal(SignalKind kind, RawJson data) => _inner.OnSignal(kind, data);

        // Disposing closes an opened link underneath the tap, and a link that was never started does not report its close.
        public void Dispose()
        {
            _opened?.Owner.LinkClosed(_opened);
            _inner.Dispose();
        }

        public void OnEmit(SignalKind kind, RawJson data) => _observer.OnEmit(kind, data);

        public void OnOpened(ILink link) => _observer.OnOpened(_opened = _transport.Tap(link));

        public void OnFailed(string reason) => _observer.OnFailed(reason);
    }
}
