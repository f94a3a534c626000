namespace PeerPigeon.Protocol;

/// <summary>The SplitMix64 pseudorandom generator, whose state is one word that the caller keeps. Not for secrets.</summary>
internal static class SplitMix64
{
    /// <summary>Advances the state and returns 64 random bits.</summary>
    public static ulong Next(ref ulong state) => Mix(state += 0x9E3779B97F4A7C15UL);

    /// <summary>The output function: a bijection in which each input bit affects all output bits.</summary>
    public static ulong Mix(ulong z)
    {
        z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9UL;
        z = (z ^ (z >> 27)) * 0x94D049BB133111EBUL;
        return z ^ (z >> 31);
    }
}
