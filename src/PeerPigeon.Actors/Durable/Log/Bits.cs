using System.Buffers;
using System.Numerics;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Sets of the entries of a <see cref="LogSegment"/>, as 64-bit masks.</summary>
internal static class Bits
{
    public static ulong Of(int index) => 1UL << index;

    public static bool Has(ulong mask, int index) => (mask & Of(index)) != 0;

    public static int First(ulong mask) => BitOperations.TrailingZeroCount(mask);

    public static int Last(ulong mask) => BitOperations.Log2(mask);

    /// <summary>The indexes in a mask, in ascending order.</summary>
    public static Enumerator In(ulong mask) => new(mask);

    /// <summary>Writes two numbers, so that the mask of a short segment takes two bytes.</summary>
    public static void WriteMask(this ArrayBufferWriter<byte> output, ulong mask)
    {
        output.WriteNumber((long)(mask & uint.MaxValue));
        output.WriteNumber((long)(mask >> 32));
    }

    public static ulong ReadMask(this ref BinaryFieldReader fields) =>
        (ulong)fields.ReadNumber(uint.MaxValue) | ((ulong)fields.ReadNumber(uint.MaxValue) << 32);

    public struct Enumerator(ulong mask)
    {
        private ulong _left = mask;

        public int Current { get; private set; }

        public readonly Enumerator GetEnumerator() => this;

        public bool MoveNext()
        {
            if (_left == 0)
                return false;
            Current = First(_left);
            _left &= _left - 1;
            return true;
        }
    }
}
