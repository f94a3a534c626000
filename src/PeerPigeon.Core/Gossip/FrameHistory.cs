using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>A cache of one network's recent frames for neighbours that missed them, bounded by count, bytes and age.</summary>
internal sealed class FrameHistory
{
    private readonly int _frames;
    private readonly long _bytes;
    private readonly TimeSpan _age;
    private readonly Dictionary<FrameId, KeptFrame> _byId = [];
    private readonly LinkedList<KeptFrame> _byTime = [];

    /// <summary>An empty history.</summary>
    /// <param name="frames">The maximum number of frames, at least 1.</param>
    /// <param name="bytes">Their maximum total size. A larger frame is not kept.</param>
    /// <param name="age">How long one is kept.</param>
    public FrameHistory(int frames, long bytes, TimeSpan age)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(frames, 1);
        _frames = frames;
        _bytes = bytes;
        _age = age;
    }

    /// <summary>Frames held.</summary>
    public int Count => _byId.Count;

    /// <summary>Bytes held.</summary>
    public long Bytes { get; private set; }

    /// <summary>The number of frames evicted early because the cache was full.</summary>
    public long ForgottenEarly { get; private set; }

    /// <summary>Called with each frame that is evicted early.</summary>
    internal Action<KeptFrame>? Evicted { get; init; }

    /// <summary>Returns whether so many bytes are too many at present, although they are within the limit.</summary>
    internal Func<long, bool>? MustShrink { get; init; }

    /// <summary>The frames, newest first.</summary>
    public IEnumerable<KeptFrame> Newest
    {
        get
        {
            for (LinkedListNode<KeptFrame>? node = _byTime.Last; node is not null; node = node.Previous)
                yield return node.Value;
        }
    }

    /// <summary>Adds a frame, evicting the oldest if needed.</summary>
    public void Add(KeptFrame frame)
    {
        ArgumentNullException.ThrowIfNull(frame);
        Expire(frame.KeptAt);
        if (frame.Utf8.Length > _bytes || !_byId.TryAdd(frame.Id, frame))
            return;
        _byTime.AddLast(frame);
        Bytes += frame.Utf8.Length;
        while (_byId.Count > _frames || Bytes > _bytes || MustShrink?.Invoke(Bytes) == true)
        {
            ForgottenEarly++;
            LinkedListNode<KeptFrame> oldest = _byTime.First!;
            Remove(oldest);
            Evicted?.Invoke(oldest.Value);
        }
    }

    /// <summary>The frame, if it is kept.</summary>
    public KeptFrame? Find(FrameId id) => _byId.GetValueOrDefault(id);

    /// <summary>Removes expired frames.</summary>
    public void Expire(MonotonicTime now)
    {
        while (_byTime.First is { } oldest && now - oldest.Value.KeptAt > _age)
            Remove(oldest);
    }

    /// <summary>Clears a closed link's slot so that it can be reused.</summary>
    public void Forget(int slot)
    {
        foreach (KeptFrame frame in _byTime)
            frame.Forget(slot);
    }

    internal void RemoveAll(Func<KeptFrame, bool> match)
    {
        for (LinkedListNode<KeptFrame>? node = _byTime.First, next; node is not null; node = next)
        {
            next = node.Next;
            if (match(node.Value))
                Remove(node);
        }
    }

    private void Remove(LinkedListNode<KeptFrame> node)
    {
        _byTime.Remove(node);
        _byId.Remove(node.Value.Id);
        Bytes -= node.Value.Utf8.Length;
    }
}

/// <summary>An entry of <see cref="FrameHistory"/>: an encoded frame, and the neighbours known to have it.</summary>
/// <param name="id">Its id.</param>
/// <param name="origin">The peer that published it.</param>
/// <param name="subtype">The gossip subtype.</param>
/// <param name="utf8">The encoded frame, as it is forwarded.</param>
/// <param name="acceptedAt">The estimated publication time: when the first native peer on its path accepted it.</param>
/// <param name="keptAt">When it arrived here.</param>
internal sealed class KeptFrame(FrameId id, PeerId origin, string subtype, ReadOnlyMemory<byte> utf8, MonotonicTime acceptedAt, MonotonicTime keptAt)
{
    /// <summary>Its id.</summary>
    public FrameId Id => id;

    /// <summary>The peer that published it.</summary>
    public PeerId Origin => origin;

    /// <summary>The gossip subtype.</summary>
    public string Subtype => subtype;

    /// <summary>The encoded frame, as it is forwarded.</summary>
    public ReadOnlyMemory<byte> Utf8 => utf8;

    /// <summary>The estimated publication time.</summary>
    public MonotonicTime AcceptedAt => acceptedAt;

    /// <summary>When it came here.</summary>
    public MonotonicTime KeptAt => keptAt;

    /// <summary>Whether its signature must still be verified before it is served.</summary>
    public bool IsUnchecked { get; set; }

    /// <summary>Whether its signature is invalid, so it is never served.</summary>
    public bool IsForged { get; set; }

    /// <summary>The slot of the best link it arrived on; <see cref="LinkSet.None"/> for own frames and those from a flood-only neighbour.</summary>
    public int Via { get; set; } = LinkSet.None;

    /// <summary>The hop count on that path.</summary>
    public int Hops { get; set; }

    /// <summary>The neighbours known to have the frame, because they sent it or its id.</summary>
    public LinkSet Known { get; set; }

    /// <summary>How often its id was re-announced to neighbours that seem to lack it.</summary>
    public int Repeats { get; set; }

    internal void Forget(int slot)
    {
        Known = Known.Without(slot);
        if (Via == slot)
            Via = LinkSet.None;
    }
}
