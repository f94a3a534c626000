using System.Runtime.InteropServices;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>A set of numbers as sorted ranges that do not touch.</summary>
internal sealed class RangeSet
{
    /// <summary>The maximum number of ranges in one removal, chosen to fit the smallest <c>storage.value-bytes</c>.</summary>
    public const int MaxInRemoval = 224;

    private readonly List<NumberRange> _ranges = [];

    public RangeSet(params IEnumerable<NumberRange> ranges)
    {
        foreach (NumberRange range in ranges)
            Add(range);
    }

    public IReadOnlyList<NumberRange> Ranges => _ranges;

    /// <summary>Reads <c>[from, to, from, to, …]</c>.</summary>
    /// <returns>Null if it is anything else, or empty.</returns>
    public static RangeSet? Read(RawJson json)
    {
        if (json.Kind != RawJsonKind.Array || json.ToToken() is not JArray { Count: > 0 and <= 2 * MaxInRemoval } numbers || numbers.Count % 2 != 0)
            return null;
        RangeSet set = new();
        for (var i = 0; i < numbers.Count; i += 2)
        {
            if (numbers[i] is not JValue { Value: long from } || numbers[i + 1] is not JValue { Value: long to })
                return null;
            if (from < 0 || to < from || to > JsonNumber.MaxSafeInteger)
                return null;
            set.Add(new NumberRange(from, to));
        }

        return set;
    }

    public static RawJson Encode(IEnumerable<NumberRange> ranges) =>
        RawJson.From(new JArray(ranges.SelectMany(range => (long[])[range.From, range.To])));

    public void Add(NumberRange range)
    {
        int first = FirstReaching(range.From - 1);
        int end = first;
        for (; end < _ranges.Count && _ranges[end].From <= range.To + 1; end++)
            range = new(Math.Min(range.From, _ranges[end].From), Math.Max(range.To, _ranges[end].To));
        _ranges.RemoveRange(first, end - first);
        _ranges.Insert(first, range);
    }

    public bool Contains(long number) => Covers(new NumberRange(number, number));

    public bool Covers(NumberRange range)
    {
        int at = FirstReaching(range.From);
        return at < _ranges.Count && _ranges[at].From <= range.From && _ranges[at].To >= range.To;
    }

    /// <summary>The range of this set that covers the given one, or else the given one.</summary>
    public NumberRange Widen(NumberRange range) => Covers(range) ? _ranges[FirstReaching(range.From)] : range;

    public bool Overlaps(RangeSet other) => other._ranges.Count > _ranges.Count ? other.Overlaps(this) : other._ranges.Exists(Overlaps);

    private bool Overlaps(NumberRange range)
    {
        int at = FirstReaching(range.From);
        return at < _ranges.Count && _ranges[at].From <= range.To;
    }

    // The index of the first range that ends at the number or after it.
    private int FirstReaching(long number)
    {
        int low = 0;
        int high = _ranges.Count;
        while (low < high)
        {
            int middle = (low + high) / 2;
            if (_ranges[middle].To < number)
                low = middle + 1;
            else
                high = middle;
        }

        return low;
    }
}

/// <summary>The numbers from one to another, both included.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct NumberRange(long From, long To);
