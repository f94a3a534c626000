namespace PeerPigeon.Actors.Documents;

/// <summary>The places that share a prefix. Its number is that prefix, followed by a one and then zeros.</summary>
internal readonly record struct PlaceRange(ulong Number)
{
    private const int SplitBits = 4;

    public static PlaceRange All => new(1UL << 63);

    public ulong First => Number - Half;

    public ulong Last => Number + (Half - 1);

    public bool CanSplit => Half >> SplitBits > 0;

    private ulong Half => Number & (~Number + 1);

    public bool Contains(ulong place) => place >= First && place <= Last;

    /// <summary>Its sixteen equal subranges, in ascending order.</summary>
    public IEnumerable<PlaceRange> Split()
    {
        ulong first = First;
        ulong half = Half >> SplitBits;
        return Enumerable.Range(0, 1 << SplitBits).Select(index => new PlaceRange(first + ((ulong)((2 * index) + 1) * half)));
    }
}
