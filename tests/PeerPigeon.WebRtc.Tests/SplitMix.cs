using PeerPigeon.Protocol;

namespace PeerPigeon.WebRtc.Tests;

/// <summary>A small seeded generator (splitmix64), so that a failing seed fails again.</summary>
internal sealed class SplitMix(ulong seed)
{
    private ulong _state = seed;

    public ulong Next64() => SplitMix64.Next(ref _state);

    public int Next(int below) => below <= 1 ? 0 : (int)(Next64() % (ulong)below);

    public double NextDouble() => (Next64() >> 11) / (double)(1UL << 53);

    public void Fill(Span<byte> bytes)
    {
        for (var i = 0; i < bytes.Length; i++)
            bytes[i] = (byte)Next64();
    }
}
