using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace PeerPigeon.Protocol;

/// <summary>The position of a key or peer on a network's hash ring: the SHA-256 of its UTF-8 text, as a big-endian number.</summary>
/// <remarks>Positions are ordered numerically and wrap around. Responsibility for keys follows XOR distance: <see cref="Nearer"/>.</remarks>
internal readonly record struct RingPosition : IComparable<RingPosition>
{
    // A cache: the same ids recur often, and hashing dominates their cost. Entries are immutable, so threads can share them.
    private static readonly CacheEntry?[] Cache = new CacheEntry?[16384];

    private readonly UInt128 _high;
    private readonly UInt128 _low;

    private RingPosition(UInt128 high, UInt128 low)
    {
        _high = high;
        _low = low;
    }

    /// <summary>The position of a stored key, network prefix included: <c>{networkName}:{key}</c>.</summary>
    public static RingPosition OfKey(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return Of(Encoding.UTF8.GetBytes(key));
    }

    /// <summary>The position of a peer: of its 40 lower-case hexadecimal characters.</summary>
    /// <remarks>The positions of several thousand recently used peers are cached.</remarks>
    public static RingPosition OfPeer(PeerId peer)
    {
        ref CacheEntry? recent = ref Cache[(uint)peer.GetHashCode() % Cache.Length];
        CacheEntry? known = Volatile.Read(ref recent);
        if (known is null || known.Peer != peer)
            Volatile.Write(ref recent, known = new(peer, Hash(peer)));
        return known.Position;
    }

    private static RingPosition Hash(PeerId peer)
    {
        Span<byte> text = stackalloc byte[PeerId.TextLength];
        peer.Format(text);
        // Converts to lower case. Digits already have this bit set.
        foreach (ref byte character in text)
            character |= 0x20;
        return Of(text);
    }

    /// <summary>
    /// Whether <paramref name="left"/> is nearer to here than <paramref name="right"/>, by XOR: negative if it is, 0 if both are the same.
    /// </summary>
    public int Nearer(RingPosition left, RingPosition right)
    {
        int high = (_high ^ left._high).CompareTo(_high ^ right._high);
        return high != 0 ? high : (_low ^ left._low).CompareTo(_low ^ right._low);
    }

    /// <summary>
    /// The zero-based index of the slice that contains this position, if the ring is divided into <paramref name="count"/> equal slices.
    /// </summary>
    /// <param name="count">A power of two, 1 to 65,536.</param>
    public int Slice(int count)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, 1 << 16);
        if (!System.Numerics.BitOperations.IsPow2(count))
            throw new ArgumentOutOfRangeException(nameof(count), count, "must be a power of two");
        return (int)((ulong)(_high >> 112) * (ulong)count >> 16);
    }

    /// <summary>The first 64 of the 256 bits, which suffice for measuring arcs and for sampling.</summary>
    public ulong Prefix => (ulong)(_high >> 64);

    /// <inheritdoc />
    public int CompareTo(RingPosition other)
    {
        int high = _high.CompareTo(other._high);
        return high != 0 ? high : _low.CompareTo(other._low);
    }

    /// <summary>64 lower-case hexadecimal characters.</summary>
    public override string ToString() => $"{_high:x32}{_low:x32}";

    /// <summary>Ring order.</summary>
    public static bool operator <(RingPosition left, RingPosition right) => left.CompareTo(right) < 0;

    /// <summary>Ring order.</summary>
    public static bool operator >(RingPosition left, RingPosition right) => left.CompareTo(right) > 0;

    /// <summary>Ring order.</summary>
    public static bool operator <=(RingPosition left, RingPosition right) => left.CompareTo(right) <= 0;

    /// <summary>Ring order.</summary>
    public static bool operator >=(RingPosition left, RingPosition right) => left.CompareTo(right) >= 0;

    private static RingPosition Of(ReadOnlySpan<byte> utf8)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(utf8, hash);
        return new(BinaryPrimitives.ReadUInt128BigEndian(hash), BinaryPrimitives.ReadUInt128BigEndian(hash[16..]));
    }

    /// <summary>The cached position of one peer.</summary>
    private sealed record CacheEntry(PeerId Peer, RingPosition Position);
}
