using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace PeerPigeon.Transport;

/// <summary>A <see cref="Random"/> backed by the operating system's cryptographically secure generator. Thread-safe.</summary>
/// <remarks>
/// Numbers come from a per-thread buffer, since one call costs more than 64 of them. Bytes are never buffered, so future keys are not in memory.
/// </remarks>
internal sealed class SecureRandom : Random
{
    private const int BufferLength = 64;

    [ThreadStatic]
    private static ulong[]? _buffer;

    [ThreadStatic]
    private static int _remaining;

    /// <inheritdoc />
    public override int Next() => Next(int.MaxValue);

    /// <inheritdoc />
    public override int Next(int maxValue) => (int)NextInt64(maxValue);

    /// <inheritdoc />
    public override int Next(int minValue, int maxValue) => (int)NextInt64(minValue, maxValue);

    /// <inheritdoc />
    public override long NextInt64() => NextInt64(long.MaxValue);

    /// <inheritdoc />
    public override long NextInt64(long maxValue)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(maxValue);
        return maxValue <= 1 ? 0 : (long)Math.BigMul(NextUInt64(), (ulong)maxValue, out _);
    }

    /// <inheritdoc />
    public override long NextInt64(long minValue, long maxValue)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(minValue, maxValue);
        return minValue + NextInt64(maxValue - minValue);
    }

    /// <inheritdoc />
    public override void NextBytes(byte[] buffer) => RandomNumberGenerator.Fill(buffer);

    /// <inheritdoc />
    public override void NextBytes(Span<byte> buffer) => RandomNumberGenerator.Fill(buffer);

    /// <inheritdoc />
    public override double NextDouble() => (NextUInt64() >> 11) * (1.0 / (1UL << 53));

    /// <inheritdoc />
    public override float NextSingle() => (NextUInt64() >> 40) * (1.0f / (1U << 24));

    /// <inheritdoc />
    protected override double Sample() => NextDouble();

    private static ulong NextUInt64()
    {
        ulong[] buffer = _buffer ??= new ulong[BufferLength];
        if (_remaining == 0)
        {
            RandomNumberGenerator.Fill(MemoryMarshal.AsBytes(buffer.AsSpan()));
            _remaining = buffer.Length;
        }

        return buffer[--_remaining];
    }
}
