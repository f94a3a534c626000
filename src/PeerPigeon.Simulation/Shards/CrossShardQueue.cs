using System.Runtime.InteropServices;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>A time-ordered, single-producer, single-consumer queue of events between a shard and the world.</summary>
/// <remarks>Events are handed over in whole lists, so each one is written once and read once.</remarks>
internal sealed class CrossShardQueue
{
    private readonly Lock _gate = new();
    private readonly Queue<List<CrossShardEvent>> _handedOver = new();
    private List<CrossShardEvent> _added = [];
    private List<CrossShardEvent> _taken = [];
    private int _next;

    /// <summary>The time of the first event that was handed over and not yet run; the maximum value if there is none.</summary>
    public DateTimeOffset First => _next < _taken.Count || TakeMore() ? CollectionsMarshal.AsSpan(_taken)[_next].At : DateTimeOffset.MaxValue;

    public void Add(CrossShardEvent item) => _added.Add(item);

    /// <summary>Makes all added events visible to the consumer.</summary>
    public void HandOver()
    {
        if (_added.Count == 0)
            return;
        lock (_gate)
            _handedOver.Enqueue(_added);
        _added = new(_added.Count);
    }

    /// <summary>Runs the first event, which must exist.</summary>
    /// <param name="carry">Handles the event if it is a frame.</param>
    public void RunFirst(Action<ShardLink, LinkFrame> carry)
    {
        CrossShardEvent item = _taken[_next++];
        if (item.Link is { } link)
            carry(link, item.Frame);
        else
            item.Act!();
    }

    private bool TakeMore()
    {
        lock (_gate)
        {
            if (!_handedOver.TryDequeue(out List<CrossShardEvent>? more))
                return false;
            _taken = more;
            _next = 0;
            return true;
        }
    }
}

/// <summary>A timestamped event that crosses between a shard and the world: a frame on a link, or an action.</summary>
internal readonly record struct CrossShardEvent(DateTimeOffset At, Action? Act, ShardLink? Link = null, LinkFrame Frame = default);
