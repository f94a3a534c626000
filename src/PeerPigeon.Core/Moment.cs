namespace PeerPigeon.Core;

/// <summary>The time of one decision. It notes the next of all times that the rules asked about.</summary>
/// <remarks>Until then every rule gives the same answer, unless there is news. So nobody has to work out apart when to look again.</remarks>
internal sealed class Moment(DateTimeOffset now)
{
    /// <summary>When an answer changes first; null: none ever does.</summary>
    public DateTimeOffset? NextChange { get; private set; }

    /// <summary>Whether this time has come. <see cref="DateTimeOffset.MaxValue"/> never does.</summary>
    public bool HasReached(DateTimeOffset time)
    {
        if (time <= now)
            return true;
        if (time < (NextChange ?? DateTimeOffset.MaxValue))
            NextChange = time;
        return false;
    }
}
