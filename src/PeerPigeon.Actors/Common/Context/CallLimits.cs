namespace PeerPigeon.Actors.Common;

/// <summary>How long a call may hold up a stopping host. These limits apply in addition to the call's own deadline.</summary>
/// <param name="WithoutLink">How long it may wait while no link is open.</param>
/// <param name="WithoutProgress">How long it may wait without progress once the request handlers have finished; null for no limit.</param>
internal sealed record CallLimits(TimeSpan WithoutLink, TimeSpan? WithoutProgress = null)
{
    public static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(1), StallTimeout = TimeSpan.FromSeconds(5);

    /// <summary>A message, which cannot be sent without a link.</summary>
    public static readonly CallLimits NeedsLink = new(TimeSpan.Zero);

    /// <summary>A call that this peer may be able to complete by itself.</summary>
    public static readonly CallLimits MayNeedLink = new(GracePeriod);

    /// <summary>A wait for other members that can last for minutes, or for ever.</summary>
    public static readonly CallLimits OpenEnded = new(GracePeriod, StallTimeout);

    /// <summary>Whether the call has made progress since the previous check.</summary>
    public Func<bool>? HasAdvanced { get; init; }

    /// <summary>The limits of a stream, which may continue for as long as a counter of its progress changes.</summary>
    public static CallLimits OfStream(Func<long> progress)
    {
        long seen = 0;
        return OpenEnded with { HasAdvanced = () => seen != (seen = progress()) };
    }
}
