using System.Collections.Immutable;
using PeerPigeon.Core;

namespace PeerPigeon.TestKit;

/// <summary>The random choices of a fault schedule, which scenarios and labs share. A change to their order changes what every seed means.</summary>
internal sealed class FaultDraws(ulong seed)
{
    private const int MaxDraws = 20;

    private readonly SeededRandom _random = new(seed ^ 0xD1B5_4A32_D192_ED03);

    /// <summary>The single kinds in a set.</summary>
    public static FaultKinds[] Split(FaultKinds kinds) =>
        [.. Enum.GetValues<FaultKinds>().Where(kind => int.IsPow2((int)kind) && kinds.HasFlag(kind))];

    /// <summary>Draws a schedule, which has fewer faults than asked for if they would overlap.</summary>
    /// <param name="draw">Draws one fault of a kind.</param>
    /// <returns>The faults in the order of their start, numbered from 1.</returns>
    public ImmutableArray<T> Schedule<T>(FaultKinds kinds, int count, Func<FaultKinds, T> draw)
        where T : ScheduledFault
    {
        FaultKinds[] single = Split(kinds);

        // Two faults of one kind on one subject would undo each other, so one that overlaps is drawn again.
        List<T> faults = [];
        for (int draws = 0; faults.Count < count && draws < MaxDraws * count; draws++)
        {
            T fault = draw(Pick(single));
            if (!faults.Exists(fault.Overlaps))
                faults.Add(fault);
        }

        return [.. faults.OrderBy(fault => fault.Start).Select((fault, index) => fault with { Number = index + 1 })];
    }

    /// <summary>When a fault begins, and how long it lasts unless the end of the schedule comes first.</summary>
    public (TimeSpan Start, TimeSpan Length) Period(TimeSpan earliest, TimeSpan end)
    {
        TimeSpan start = Between(earliest, end - TimeSpan.FromSeconds(1));
        return (start, Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(40)));
    }

    /// <summary>At least one of the members, and at most half of them. The array is shuffled.</summary>
    public T[] Island<T>(T[] members)
    {
        _random.Shuffle(members);
        return members[.._random.Next(1, Math.Max(1, members.Length / 2) + 1)];
    }

    public int SlowLineKilobits() => 16 << _random.Next(4);

    public int LossPercent() => _random.Next(2, 21);

    public int Next(int below) => _random.Next(below);

    public int Next(int least, int below) => _random.Next(least, below);

    public T Pick<T>(IReadOnlyList<T> among) => among[_random.Next(among.Count)];

    private TimeSpan Between(TimeSpan least, TimeSpan most) =>
        TimeSpan.FromMilliseconds(_random.NextInt64((long)least.TotalMilliseconds, (long)most.TotalMilliseconds + 1));
}
