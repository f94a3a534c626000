namespace PeerPigeon.Actors.Signaling;

/// <summary>The pauses between attempts to find or reach members in the LAN.</summary>
/// <remarks>
/// A switch or an access point can fail and recover without any sign at this machine, and a LAN is not metered. The pauses therefore stay short for a
/// day, although RFC 6762 §5.2 would keep doubling them.
/// </remarks>
internal static class LanBackoff
{
    /// <summary>RFC 6762 §5.2 and §6: at most one query and one response a second.</summary>
    public static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(1);

    public static readonly TimeSpan PromptCap = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan PromptFor = TimeSpan.FromDays(1), IdleCap = TimeSpan.FromHours(1);

    /// <summary>The longest pause after this much time without success.</summary>
    public static TimeSpan CapAfter(TimeSpan waited) => waited > PromptFor ? IdleCap : PromptCap;

    /// <summary>Extends a delay so that it ends at least <see cref="MinInterval"/> after the previous datagram.</summary>
    public static TimeSpan Spaced(TimeSpan delay, TimeSpan sincePrevious)
    {
        TimeSpan minDelay = MinInterval - sincePrevious;
        return minDelay > delay ? minDelay : delay;
    }
}
