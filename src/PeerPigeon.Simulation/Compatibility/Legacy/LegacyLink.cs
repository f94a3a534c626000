using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>Models one RTCPeerConnection of a legacy peer: the handshake and the resulting link.</summary>
internal sealed class LegacyLink(LegacyLinks owner, PeerId peer, bool isOffer) : ILinkAttemptObserver, ILinkReceiver
{
    private ILink? _link;
    private bool _isOver;

    public PeerId Peer => peer;

    public bool IsOffer => isOffer;

    public bool IsOpen => _link is not null;

    public ILinkAttempt? Attempt { get; set; }

    public void Send(ReadOnlyMemory<byte> utf8) => _link?.TrySend(new(utf8, IsBinary: false));

    public void End(string reason)
    {
        _isOver = true;
        Attempt?.Dispose();
        _link?.Close(reason);
        _link = null;
    }

    public void OnEmit(SignalKind kind, RawJson data)
    {
        if (!_isOver)
            owner.Signal(kind, data, peer);
    }

    public void OnOpened(ILink link)
    {
        if (_isOver)
        {
            link.Close("superseded");
            return;
        }

        _link = link;
        owner.OnOpened(this);
        link.Start(this);
    }

    public void OnFailed(string reason)
    {
        if (!_isOver)
            owner.Drop(this, reason);
    }

    public void OnFrame(InboundFrame frame)
    {
        if (!_isOver && !frame.IsBinary)
            owner.OnFrame(this, frame.Payload);
        frame.Release();
    }

    public void OnClosed(string reason)
    {
        if (!_isOver)
            owner.Drop(this, reason);
    }
}
