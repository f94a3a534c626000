using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Links;

/// <summary>Measures how fast a link sends, and decides how much more it may be given.</summary>
/// <remarks>
/// A link is first in, first out, so it gets only a <see cref="SendWindow"/> at a time. Where the link reports its low-water mark, bulk data gets the
/// smaller <see cref="StreamWindow"/>. The rate is measured only while data waits, between <see cref="Begin"/> and <see cref="End"/>.
/// </remarks>
/// <param name="remote">Holds the link.</param>
/// <param name="onRoom">Called when the link has room for bulk data again.</param>
internal sealed class LinkWindows(RemoteEnd remote, IActorClock clock, Action<ILink> onRoom)
{
    // A link that takes longer to send its last frame is slow, even if it then runs dry.
    private static readonly TimeSpan QuickDrain = TimeSpan.FromMilliseconds(50);

    private SendWindow _window = new();
    private StreamWindow _streamWindow = new();
    private long _unsent;
    private MonotonicTime _flowWrittenAt = MonotonicTime.Start;
    private bool _awaitsLowWater;

    public bool IsMeasuring { get; private set; }

    /// <summary>Bytes that the link has sent while more waited. It grows only as long as the neighbour acknowledges data.</summary>
    public long Progress { get; private set; }

    /// <summary>When the link last sent something, or data began to wait.</summary>
    public MonotonicTime ProgressAt { get; private set; }

    /// <inheritdoc cref="SendWindow.Bytes" />
    public long Bytes => _window.Bytes;

    /// <summary>The largest frame of bulk data to send now, so that a message does not wait long behind it.</summary>
    public int ChunkBytes => remote.Link is ILowWaterLink ? _streamWindow.ChunkBytes : _window.ChunkBytes;

    /// <summary>The size of a flow's next packet.</summary>
    public int PacketBytes => Math.Min(ChunkBytes, _window.ChunkBytes);

    public bool HasRoom(ILink link, long headroom) => Observe(link) <= _window.Bytes + headroom;

    public bool HasRoomForBulk(ILink link)
    {
        if (link is not ILowWaterLink notifier)
            return Observe(link) <= _window.BulkBytes;
        if (_awaitsLowWater)
            return false;
        if (Observe(link) <= _streamWindow.Bytes)
            return true;
        _awaitsLowWater = true;
        notifier.NotifyAtLowWater(_streamWindow.LowWater, () => clock.Next(() => OnLowWater(link)));
        return false;
    }

    /// <inheritdoc cref="SendWindow.OnBulk" />
    public void OnBulk() => _window.OnBulk();

    /// <summary>Counts a written frame. The next look at the link takes any decrease from there as sent.</summary>
    public void OnWritten(int bytes) => _unsent += bytes;

    public void OnFlowWritten(int bytes)
    {
        _flowWrittenAt = clock.Now;
        _window.OnAccepted(bytes, _flowWrittenAt);
    }

    /// <inheritdoc cref="SendWindow.Restart" />
    public void Restart()
    {
        _window.Restart();
        _streamWindow.Restart();
    }

    /// <summary>Forgets the measurements of a link that has closed.</summary>
    public void Reset()
    {
        _window = new();
        _streamWindow = new();
        _unsent = 0;
        _awaitsLowWater = false;
    }

    public void Begin()
    {
        IsMeasuring = true;
        ProgressAt = clock.Now;
        _window.Begin(Progress, ProgressAt);
        _streamWindow.Begin(Progress, ProgressAt);
    }

    public void End() => IsMeasuring = false;

    /// <summary>Adjusts the window to what the link has sent since the last call.</summary>
    /// <param name="isOnlyFlows">Whether only flows wait, which hand over one small frame at a time.</param>
    public void Update(ILink link, bool isOnlyFlows)
    {
        bool ranDry = Observe(link) == 0 && (!isOnlyFlows || clock.Now - _flowWrittenAt <= QuickDrain);
        _window.Update(Progress, ranDry, link.RoundTrip, clock.Now);
    }

    /// <summary>Nothing waited for the link since the last call, so its rate and its lack of progress mean nothing.</summary>
    public void Skip(ILink link)
    {
        Observe(link);
        ProgressAt = clock.Now;
        _window.Begin(Progress, ProgressAt);
    }

    private void OnLowWater(ILink link)
    {
        if (remote.Link != link)
            return;
        _awaitsLowWater = false;
        if (Observe(link) == 0)
            _streamWindow.OnUnderrun();
        _streamWindow.Update(Progress, clock.Now);
        onRoom(link);
    }

    private long Observe(ILink link)
    {
        long unsent = link.UnsentBytes;
        if (unsent < _unsent && IsMeasuring)
        {
            Progress += _unsent - unsent;
            ProgressAt = clock.Now;
        }

        _unsent = unsent;
        return unsent;
    }
}
