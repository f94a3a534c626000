using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>A SplitMix64 stream. Each direction of each link has its own, so that traffic on one link does not affect another.</summary>
internal sealed class RandomStream(ulong seed)
{
    private ulong _state = seed;

    public ulong Next() => SplitMix64.Next(ref _state);

    /// <summary>Uniform in [<paramref name="minimum"/>, <paramref name="maximum"/>]. Consumes no number if there is only one value.</summary>
    public long Between(long minimum, long maximum) =>
        maximum <= minimum ? minimum : minimum + (long)(Next() % (ulong)(maximum - minimum + 1));

    /// <summary>True with the given probability. Consumes no number if the probability is 0.</summary>
    public bool Chance(double probability) => probability > 0 && (Next() >> 11) * (1.0 / (1UL << 53)) < probability;

    /// <summary>Derives the seed of an independent stream.</summary>
    public static ulong Derive(ulong seed, ulong ordinal) => SplitMix64.Mix(seed ^ SplitMix64.Mix(ordinal + 0x632BE59BD9B4E019UL));
}
