using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>
/// A proxy for one end of a world's link, used by a peer in a shard. It has no backpressure: if the underlying link is full, it is closed.
/// </summary>
internal sealed class ShardLink(Shard shard, ILink link) : ILink, ILinkReceiver
{
    private ILinkReceiver? _receiver;
    private bool _isClosed;

    public PeerId Local => link.Local;

    public PeerId Remote => link.Remote;

    public NetworkName Network => link.Network;

    public string Kind => link.Kind;

    public bool IsProven { get; } = link.IsProven;

    public bool IsSealed { get; } = link.IsSealed;

    public long PendingBytes => 0;

    public long SendLimit => long.MaxValue;

    public int MaxFrameBytes { get; } = link.MaxFrameBytes;

    public long BytesIn { get; private set; }

    public long BytesOut { get; private set; }

    public void Start(ILinkReceiver receiver)
    {
        _receiver = receiver;
        shard.PostToWorld(() => link.Start(this));
    }

    public SendOutcome TrySend(LinkFrame frame)
    {
        if (_isClosed)
            return SendOutcome.Closed;
        BytesOut += frame.Payload.Length;
        shard.Send(this, frame);
        return SendOutcome.Sent;
    }

    public void Close(string reason)
    {
        _isClosed = true;
        shard.PostToWorld(() => link.Close(reason));
    }

    /// <summary>Runs in the world: sends a frame from the shard on the underlying link.</summary>
    public void Pass(LinkFrame frame)
    {
        if (link.TrySend(frame) == SendOutcome.Full)
            link.Close("more at once than a peer in a shard may send");
    }

    /// <summary>Runs in the shard: delivers a frame that arrived on the underlying link.</summary>
    public void Take(LinkFrame frame)
    {
        BytesIn += frame.Payload.Length;
        _receiver!.OnFrame(new(frame.Payload, frame.IsBinary, owner: null));
    }

    void ILinkReceiver.OnFrame(InboundFrame frame)
    {
        shard.Arrive(this, new(frame.Payload, frame.IsBinary));
        frame.Release();
    }

    void ILinkReceiver.OnClosed(string reason) => shard.PostToShard(() =>
    {
        _isClosed = true;
        _receiver!.OnClosed(reason);
    });
}
