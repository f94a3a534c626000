using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>What a mesh took in one network. It outlives the routers there: what a repair brings after a return is not delivered again.</summary>
/// <remarks>One router at a time uses it.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NetworkMemory(RouterSettings settings, DateTimeOffset now)
{
    /// <summary>Frames.</summary>
    public SeenFrames Frames { get; } = new(settings.SeenCapacity, settings.SeenWindow, now, settings.ForgottenOrigins);

    /// <summary>Direct messages, by their own ids.</summary>
    public SeenFrames Direct { get; } = new(settings.SeenCapacity / 16, settings.SeenWindow, now);

    /// <summary>The time of the last frame said here, in milliseconds: a clock that is set back does not repeat times.</summary>
    public long LastSaid { get; set; }

    /// <summary>The sequence number of the last broadcast sent here; null before the first.</summary>
    internal long? Sequence { get; set; }

    /// <summary>Until then a member may be here that does not know signatures which frames share.</summary>
    internal DateTimeOffset SignsAloneUntil { get; set; }

    /// <summary>The encryption keys of legacy neighbours.</summary>
    internal RecipientKeys LegacyKeys { get; } = new();

    /// <summary>The frame is not taken again.</summary>
    internal void Remember(FrameId frame, GossipCounters counts, DateTimeOffset at)
    {
        long forgotten = Frames.ForgottenEarly;
        Frames.Add(frame, at);
        counts.CountSeenForgotten(Frames.ForgottenEarly - forgotten);
    }
}
