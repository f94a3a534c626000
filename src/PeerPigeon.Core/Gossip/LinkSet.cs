namespace PeerPigeon.Core;

/// <summary>A bit set of one router's links, indexed by slot. It has a fixed size, so it is cheap to keep per frame and per origin.</summary>
/// <param name="Bits">Bit n stands for slot n.</param>
internal readonly record struct LinkSet(UInt128 Bits)
{
    /// <summary>The number of slots.</summary>
    public const int Slots = 128;

    /// <summary>The slot value for a frame that did not arrive on a lazy gossip link.</summary>
    public const int None = -1;

    /// <summary>Whether the set is empty.</summary>
    public bool IsEmpty => Bits == UInt128.Zero;

    /// <summary>The number of slots in the set.</summary>
    public int Count => (int)UInt128.PopCount(Bits);

    /// <summary>Whether the slot is in the set; <see cref="None"/> never is.</summary>
    public bool Contains(int slot) => slot >= 0 && (Bits & Bit(slot)) != UInt128.Zero;

    /// <summary>Returns the set with the slot added.</summary>
    public LinkSet With(int slot) => slot < 0 ? this : new(Bits | Bit(slot));

    /// <summary>Returns the set with the slot removed.</summary>
    public LinkSet Without(int slot) => slot < 0 ? this : new(Bits & ~Bit(slot));

    /// <summary>The union of both sets.</summary>
    public LinkSet Or(LinkSet other) => new(Bits | other.Bits);

    /// <summary>The difference of both sets.</summary>
    public LinkSet Except(LinkSet other) => new(Bits & ~other.Bits);

    /// <summary>
    /// The first slot in the set after <paramref name="slot"/>, wrapping around; <see cref="None"/> if the set is empty.
    /// </summary>
    public int NextAfter(int slot)
    {
        if (IsEmpty)
            return None;
        UInt128 after = slot + 1 >= Slots ? UInt128.Zero : Bits >> (slot + 1) << (slot + 1);
        return (int)UInt128.TrailingZeroCount(after == UInt128.Zero ? Bits : after);
    }

    /// <summary>The smallest slot that is not in the set; <see cref="None"/> if all are taken.</summary>
    public int FirstFree()
    {
        var free = (int)UInt128.TrailingZeroCount(~Bits);
        return free < Slots ? free : None;
    }

    private static UInt128 Bit(int slot) => UInt128.One << slot;
}
