using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>The queue of broadcasts for one slow neighbour, oldest first, and the dropped ranges not yet reported to it.</summary>
internal sealed class NeighbourBacklog
{
    // The overhead per frame in the two collections, so that the limit also bounds small frames.
    private const int EntryBytes = 256;

    private const int DrainSamples = 20;

    private readonly Queue<(MonotonicTime At, long Drained)> _samples = [];
    private readonly LinkedList<KeptFrame> _frames = [];
    private readonly Dictionary<FrameId, LinkedListNode<KeptFrame>> _byId = [];
    private readonly Dictionary<(PeerIdentity Origin, long? Run), BroadcastRange> _skipped = [];
    private long _drained;

    /// <summary>Whether broadcasts wait here instead of going to the link.</summary>
    public bool IsBlocked { get; set; }

    /// <summary>The link's recent throughput, or null while it is unknown.</summary>
    public long? BytesPerSecond { get; set; }

    /// <summary>The recent rate at which <see cref="Bytes"/> drain, by this link or another path, or null while it is unknown.</summary>
    public double? DrainRate { get; private set; }

    /// <summary>Whether the dropping of broadcasts for this neighbour has been logged.</summary>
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
    public void Sample(MonotonicTime now)
    {
        if (!IsBlocked)
            _samples.Clear();
        _samples.Enqueue((now, _drained));
        (MonotonicTime since, long before) = _samples.Count > DrainSamples ? _samples.Dequeue() : _samples.Peek();
        DrainRate = _samples.Count == DrainSamples ? (_drained - before) / (now - since).TotalSeconds : null;
    }

    /// <summary>Notes a broadcast that was dropped. A range may span some that were not: the neighbour knows which ones it has.</summary>
    public void AddSkipped(PeerId origin, long? sequence)
    {
        (PeerIdentity, long?) key = (origin, sequence >> SequenceGaps.CounterBits);
        BroadcastRange range = _skipped.GetValueOrDefault(key, new BroadcastRange(origin, Count: 0, sequence));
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
