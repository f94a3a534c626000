using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>The sequence numbers of one run of one origin that are known to exist and have not arrived.</summary>
internal sealed class SequenceGaps
{
    /// <summary>The number of low bits that hold the counter. The higher bits are random and identify the origin's run.</summary>
    public const int CounterBits = 32;

    private const int MaxGaps = 256;

    private readonly List<Gap> _gaps = [];      // ascending
    private long? _lowest;
    private long _highestReceived = -1;
    private long _givenUp;

    /// <summary>The highest number that is known to exist.</summary>
    public long Highest { get; private set; } = -1;

    public long? FirstMissing => _gaps.Count > 0 ? _gaps[0].First : null;

    public bool IsComplete => _gaps.Count == 0 && _givenUp == 0;

    public bool Contains(long number) => _gaps.Exists(gap => gap.First <= number && number <= gap.Last);

    /// <summary>A broadcast arrived for the first time.</summary>
    public void Add(long number, MonotonicTime now)
    {
        // The number was reported as missed only because a neighbour claimed so. A false report must not hide later gaps.
        if (number > _highestReceived && _gaps.Count == 0)
            Highest = Math.Min(Highest, number);
        _highestReceived = Math.Max(_highestReceived, number);
        if (number == Highest + 1 && _lowest is not null)
        {
            Highest = number;
            return;
        }

        Expect(number, number, now);
        Fill(number, now);
    }

    /// <summary>These broadcasts exist, and so do all between them and those that were known.</summary>
    public void Expect(long first, long last, MonotonicTime now)
    {
        if (_lowest is not { } lowest)
        {
            _lowest = first;
            lowest = first;
            Highest = first - 1;
        }

        if (first < lowest)
            _gaps.Insert(0, new Gap(first, lowest - 1, now));
        if (last > Highest)
            _gaps.Add(new Gap(Highest + 1, last, now));
        _lowest = Math.Min(first, lowest);
        Highest = Math.Max(last, Highest);
        while (_gaps.Count > MaxGaps)
        {
            _givenUp += _gaps[0].Count;
            _gaps.RemoveAt(0);
        }
    }

    /// <summary>Removes the gaps that have not shrunk since the given time.</summary>
    /// <returns>How many broadcasts they hold.</returns>
    public long GiveUp(MonotonicTime since)
    {
        long count = _givenUp + _gaps.Where(gap => gap.ChangedAt <= since).Sum(gap => gap.Count);
        _gaps.RemoveAll(gap => gap.ChangedAt <= since);
        _givenUp = 0;
        return count;
    }

    // A backlog arrives in order, so the gaps above a broadcast that came late are likely to be filled too.
    private void Fill(long number, MonotonicTime now)
    {
        int index = _gaps.FindLastIndex(gap => gap.First <= number);
        if (index < 0 || _gaps[index].Last < number)
            return;
        Gap filled = _gaps[index];
        _gaps.RemoveAt(index);
        for (int i = index; i < _gaps.Count; i++)
            _gaps[i] = _gaps[i] with { ChangedAt = now };
        if (number < filled.Last)
            _gaps.Insert(index, new Gap(number + 1, filled.Last, now));
        if (number > filled.First)
            _gaps.Insert(index, filled with { Last = number - 1 });
    }

    private readonly record struct Gap(long First, long Last, MonotonicTime ChangedAt)
    {
        public long Count => Last - First + 1;
    }
}
