using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace PeerPigeon.Actors.Durable;

/// <summary>The place of a job in an order, and where its <see cref="Consumer"/> finds it.</summary>
/// <param name="Rank">Orders the jobs: a sequence number or a time. The row and the index break ties.</param>
/// <param name="Row">The row of its segment.</param>
/// <param name="Index">The index of its entry.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct JobPosition(long Rank, long Row, int Index)
{
    public static bool operator <(JobPosition left, JobPosition right) =>
        (left.Rank, left.Row, left.Index).CompareTo((right.Rank, right.Row, right.Index)) < 0;

    public static bool operator >(JobPosition left, JobPosition right) => right < left;
}

/// <summary>A sorted set of one consumer's jobs. Those of a segment that have the same rank take 24 bytes together.</summary>
internal sealed class JobSet
{
    private readonly RowIndex<ulong> _masks = new();

    public int Count { get; private set; }

    public JobPosition? First => Count == 0 ? null : PositionOf(_masks.First.Position, Bits.First(_masks.First.Value));

    public JobPosition? Last => Count == 0 ? null : PositionOf(_masks.Last.Position, Bits.Last(_masks.Last.Value));

    public void Add(JobPosition position)
    {
        ref ulong mask = ref _masks.FindValue(KeyOf(position));
        if (Unsafe.IsNullRef(ref mask))
            _masks.Add(KeyOf(position), Bits.Of(position.Index));
        else if (!Bits.Has(mask, position.Index))
            mask |= Bits.Of(position.Index);
        else
            return;
        Count++;
    }

    /// <returns>False if the set does not have it.</returns>
    public bool Remove(JobPosition position)
    {
        if (Count == 0)
            return false;
        ref ulong mask = ref _masks.FindValue(KeyOf(position));
        if (Unsafe.IsNullRef(ref mask) || !Bits.Has(mask, position.Index))
            return false;
        mask &= ~Bits.Of(position.Index);
        if (mask == 0)
            _masks.Remove(KeyOf(position));
        Count--;
        return true;
    }

    public bool Contains(JobPosition position) => Count > 0 && Bits.Has(_masks.Find(KeyOf(position))?.Value ?? 0, position.Index);

    /// <summary>The later positions in order, or all without a position. The set must not change meanwhile.</summary>
    public IEnumerable<JobPosition> After(JobPosition? position)
    {
        RowPosition start = position is { } first ? new(first.Rank, first.Row - 1) : new(long.MinValue, 0);
        foreach ((RowPosition key, ulong mask) in _masks.After(start))
        {
            foreach (int index in Bits.In(mask))
            {
                if (position is null || PositionOf(key, index) > position)
                    yield return PositionOf(key, index);
            }
        }
    }

    /// <inheritdoc cref="After" />
    public IEnumerable<JobPosition> OldestFirst() => After(position: null);

    /// <summary>All positions in reverse order. The set must not change meanwhile.</summary>
    public IEnumerable<JobPosition> NewestFirst()
    {
        for (RowPosition? key = Count == 0 ? null : _masks.Last.Position; key is { } current; key = _masks.Before(current))
        {
            for (ulong mask = _masks.Find(current)!.Value.Value; mask != 0; mask &= ~Bits.Of(Bits.Last(mask)))
                yield return PositionOf(current, Bits.Last(mask));
        }
    }

    private static RowPosition KeyOf(JobPosition position) => new(position.Rank, position.Row);

    private static JobPosition PositionOf(RowPosition key, int index) => new(key.Sequence, key.Row, index);
}
