namespace PeerPigeon.WebRtc;

/// <summary>Tracks received TSNs: the cumulative TSN, and the out-of-order chunks that are buffered beyond it.</summary>
internal sealed class ReceivedTsns(SctpOptions options)
{
    // Its first entry is always the one behind the cumulative TSN.
    private readonly TsnRing<ReceivedChunk> _chunks = new(0);

    /// <summary>The last TSN before the first gap.</summary>
    public uint Cumulative => _chunks.First - 1;

    /// <summary>The TSNs received beyond the first gap.</summary>
    public TsnRanges Gaps { get; } = new(options.GapRuns);

    public ref ReceivedChunk this[uint tsn] => ref _chunks[tsn];

    public void Begin(uint initialTsn) => _chunks.MoveTo(initialTsn);

    public bool Has(uint tsn) => (int)(tsn - Cumulative) <= 0 || (_chunks.Contains(tsn) && _chunks[tsn].Present);

    /// <summary>Whether a later chunk waits.</summary>
    public bool FillsGap(uint tsn) => (int)(tsn - _chunks.Next) < 0;

    /// <summary>The cumulative TSN advances by one.</summary>
    public void Advance()
    {
        if (_chunks.Count > 0)
            _chunks.RemoveFirst();
        else
            _chunks.MoveTo(_chunks.First + 1);
    }

    /// <summary>Takes the chunk behind the cumulative TSN, if it came already.</summary>
    public bool TryTakeNext(out ReceivedChunk chunk)
    {
        chunk = _chunks.Count > 0 ? _chunks[_chunks.First] : default;
        if (!chunk.Present)
            return false;
        Advance();
        return true;
    }

    /// <summary>Passes over the TSN behind the cumulative one.</summary>
    /// <returns>The payload that waited there, if any.</returns>
    public byte[]? Skip()
    {
        byte[]? data = _chunks.Count > 0 ? _chunks[_chunks.First].Data : null;
        Advance();
        return data;
    }

    /// <summary>Keeps a chunk beyond the first gap.</summary>
    /// <returns>False if it would exceed the limit of gap ack blocks.</returns>
    public bool TryKeep(uint tsn, ReceivedChunk chunk, ReadOnlySpan<byte> payload)
    {
        if (!Gaps.Add(tsn))
            return false;
        _chunks.ExtendTo(tsn);
        chunk.Data = payload.ToArray();
        chunk.RunFirst = chunk.RunLast = tsn;
        if (_chunks.Contains(tsn - 1) && _chunks[tsn - 1].ContinuesIn(chunk))
            chunk.RunFirst = _chunks[tsn - 1].RunFirst;
        if (_chunks.Contains(tsn + 1) && chunk.ContinuesIn(_chunks[tsn + 1]))
            chunk.RunLast = _chunks[tsn + 1].RunLast;
        _chunks[tsn] = chunk;
        if (_chunks.Contains(chunk.RunFirst))
        {
            _chunks[chunk.RunFirst].RunLast = chunk.RunLast;
            _chunks[chunk.RunLast].RunFirst = chunk.RunFirst;
        }

        return true;
    }

    /// <summary>Whether the message that <paramref name="tsn"/> belongs to is whole, and where it begins and ends.</summary>
    public bool IsWhole(uint tsn, out uint first, out uint last)
    {
        first = _chunks[tsn].RunFirst;
        last = _chunks[tsn].RunLast;
        return _chunks.Contains(first) && _chunks[first].Begins && _chunks[last].Ends;
    }

    /// <summary>Releases the buffer if it is empty.</summary>
    public void Trim()
    {
        _chunks.Trim();
        Gaps.Trim();
    }

    public void Clear()
    {
        while (_chunks.Count > 0)
            _chunks.RemoveFirst();
        _chunks.Trim();
    }
}
