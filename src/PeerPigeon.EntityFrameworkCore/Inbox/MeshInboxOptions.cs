namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Options for the inbox of one context.</summary>
public sealed class MeshInboxOptions
{
    /// <summary>
    /// How long after its creation a message is recognized as a repetition. An older one becomes a dead letter instead of running. The default is
    /// 400 days, and the range is 1 to 36,500 days.
    /// </summary>
    public TimeSpan Retention
    {
        get;
        set => field = value >= TimeSpan.FromDays(1) && value <= TimeSpan.FromDays(36_500)
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, "Retention must be between 1 and 36,500 days");
    } = TimeSpan.FromDays(400);
}
