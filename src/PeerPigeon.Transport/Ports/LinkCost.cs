namespace PeerPigeon.Transport;

/// <summary>The size that a frame counts toward a link's limits, in bytes.</summary>
internal static class LinkCost
{
    /// <summary>Added to every payload, so that a flood of tiny frames is bounded by its real memory use.</summary>
    public const int PerFrame = 64;

    /// <summary>The cost of a payload of <paramref name="length"/> bytes.</summary>
    public static long Of(int length) => length + PerFrame;
}
