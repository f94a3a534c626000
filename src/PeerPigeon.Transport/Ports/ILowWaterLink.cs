namespace PeerPigeon.Transport;

/// <summary>A link that reports when its unsent data runs low, so that its owner can keep that queue shorter than polling allows.</summary>
internal interface ILowWaterLink
{
    /// <summary>False if <see cref="ILink.UnsentBytes"/> is always 0, because the WebRTC library does not report it.</summary>
    bool KnowsUnsentBytes => true;

    /// <summary>Calls back once, when <see cref="ILink.UnsentBytes"/> is at most <paramref name="bytes"/>. Replaces an earlier request.</summary>
    /// <param name="bytes">The low-water mark.</param>
    /// <param name="callback">Runs on any thread, possibly before this call returns, and must not block.</param>
    void NotifyAtLowWater(long bytes, Action callback);
}
