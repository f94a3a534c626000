using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>
/// The state of one network that outlives its routers, mainly the ids of seen frames, so that nothing is delivered twice after the peer rejoins.
/// </summary>
/// <remarks>One router at a time uses it.</remarks>
internal sealed class NetworkMemory
{
    /// <summary>Creates an empty memory.</summary>
    /// <param name="settings">Its limits.</param>
    /// <param name="now">Ignored, because the router measures ages in monotonic time.</param>
    public NetworkMemory(RouterSettings settings, DateTimeOffset now) : this(settings, MonotonicTime.Start)
    {
    }

    internal NetworkMemory(RouterSettings settings, MonotonicTime now)
    {
        ArgumentNullException.ThrowIfNull(settings);
        Frames = new(settings.SeenCapacity, settings.SeenWindow, now, settings.ForgottenOrigins);
        Direct = new(settings.SeenCapacity / 16, settings.SeenWindow, now);
    }

    /// <summary>The ids of frames already seen.</summary>
    public SeenFrames Frames { get; }

    /// <summary>The ids of direct messages already delivered.</summary>
    public SeenFrames Direct { get; }

    /// <summary>The timestamp of the last frame sent, in milliseconds. Keeps timestamps from going backwards when the clock is set back.</summary>
    public long LastSaid { get; set; }

    /// <summary>The sequence number of the last broadcast sent here; null before the first.</summary>
    internal long? Sequence { get; set; }

    /// <summary>The encryption keys of legacy neighbours.</summary>
    internal RecipientKeys LegacyKeys { get; } = new();

    /// <summary>Records a frame as seen.</summary>
    internal void Remember(FrameId frame, GossipCounters counts, MonotonicTime at)
    {
        long forgotten = Frames.ForgottenEarly;
        Frames.Add(frame, at);
        counts.CountSeenForgotten(Frames.ForgottenEarly - forgotten);
    }
}
