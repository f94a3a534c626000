using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The broadcasts that wait for one neighbour, oldest first, and those that it is yet to be told it will not get.</summary>
internal sealed class NeighbourBacklog
{
    // What the two tables need for a frame, so that small frames are bounded too.
    private const int EntryBytes = 256;

    private const int DrainSamples = 20;

    private readonly Queue<(DateTimeOffset At, long Drained)> _samples = [];
    private readonly LinkedList<KeptFrame> _frames = [];
    private readonly Dictionary<FrameId, LinkedListNode<KeptFrame>> _byId = [];
    private readonly Dictionary<(PeerIdentity Origin, long? Run), BroadcastRange> _skipped = [];
    private long _drained;

    /// <summary>Whether broadcasts wait here instead of going to the link.</summary>
    public bool IsBlocked { get; set; }

    /// <summary>What the link has taken of late; null while that is not known.</summary>
    public long? BytesPerSecond { get; set; }

    /// <summary>How fast <see cref="Bytes"/> have left of late, over this link or another; null while that is not known.</summary>
    public double? DrainRate { get; private set; }

    /// <summary>Whether the log already says that the neighbour skips ahead.</summary>
    public bool IsSkipping { get; set; }

    public long Bytes { get; private set; }

    public KeptFrame? Oldest => _frames.First?.Value;

    public bool HasManySkipped => _skipped.Count >= LinkControl.Skipped.MaxRanges;

    public static long CostOf(int frameBytes) => frameBytes + EntryBytes;

    public bool Contains(FrameId id) => _byId.Count > 0 && _byId.ContainsKey(id);

    public void Add(KeptFrame frame)
    {
        _byId.Add(frame.Id, _frames.AddLast(frame));
        Bytes += CostOf(frame.Utf8.Length);
    }

    /// <returns>The frame; null if it did not wait here.</returns>
    public KeptFrame? Remove(FrameId id)
    {
        if (!_byId.Remove(id, out LinkedListNode<KeptFrame>? node))
            return null;
        _frames.Remove(node);
        Bytes -= CostOf(node.Value.Utf8.Length);
        _drained += CostOf(node.Value.Utf8.Length);
        return node.Value;
    }

    /// <summary>Updates <see cref="DrainRate"/>. Called every second while the link is blocked.</summary>
    public void Sample(DateTimeOffset now)
    {
        if (!IsBlocked)
            _samples.Clear();
        _samples.Enqueue((now, _drained));
        (DateTimeOffset since, long before) = _samples.Count > DrainSamples ? _samples.Dequeue() : _samples.Peek();
        DrainRate = _samples.Count == DrainSamples ? (_drained - before) / (now - since).TotalSeconds : null;
    }

    /// <summary>Notes a broadcast that was dropped. A range may span some that were not: the neighbour knows which ones it has.</summary>
    public void AddSkipped(PeerId origin, long? sequence)
    {
        (PeerIdentity, long?) key = (origin, sequence >> SequenceGaps.CounterBits);
        BroadcastRange range = _skipped.GetValueOrDefault(key, new(origin, Count: 0, sequence));
        _skipped[key] = range.First is { } first && sequence is { } number
            ? new(origin, Math.Max(first + range.Count, number + 1) - Math.Min(first, number), Math.Min(first, number))
            : range with { Count = range.Count + 1 };
    }

    public ImmutableArray<BroadcastRange> TakeSkipped()
    {
        ImmutableArray<BroadcastRange> ranges = [.. _skipped.Values];
        _skipped.Clear();
        return ranges;
    }
}
