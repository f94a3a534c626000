using System.Data;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Options for the inbox of one context.</summary>
public sealed class MeshInboxOptions
{
    /// <summary>
    /// The name of the service, such as "billing". Each name handles a message once, so give all instances of a service the same one, and other
    /// services on the database different ones. It is case-sensitive, and part of the stored keys, so never change it.
    /// </summary>
    /// <remarks>The host does not start without it.</remarks>
    public string? ConsumerName
    {
        get;
        set => field = value is null || !string.IsNullOrWhiteSpace(value)
            ? value
            : throw new ArgumentException("ConsumerName is blank; use the name of the service, such as \"billing\"", nameof(value));
    }

    /// <summary>
    /// The isolation level of each effect's transaction. The default is <see cref="IsolationLevel.Serializable"/>. With
    /// <see cref="IsolationLevel.ReadCommitted"/>, fewer effects run again, but each must change a shared row in one statement.
    /// </summary>
    /// <remarks>An effect that conflicts with another one runs again. SQLite is always serializable.</remarks>
    public IsolationLevel IsolationLevel
    {
        get;
        set => field = Enum.IsDefined(value) && value is not (IsolationLevel.Chaos or IsolationLevel.ReadUncommitted)
            ? value
            : throw new ArgumentOutOfRangeException(
                nameof(value), value, "IsolationLevel must be Unspecified, ReadCommitted or stricter, so that only committed keys count");
    } = IsolationLevel.Serializable;

    /// <summary>
    /// How long after its creation a message is recognized as a repetition. An older one becomes a dead letter instead of running. The default is
    /// 400 days, and the range is 1 to 36,500 days.
    /// </summary>
    /// <remarks>Consumers in one database share the tables, so the shortest retention applies to all of them.</remarks>
    public TimeSpan Retention
    {
        get;
        set => field = value >= TimeSpan.FromDays(1) && value <= TimeSpan.FromDays(36_500)
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, "Retention must be between 1 and 36,500 days");
    } = TimeSpan.FromDays(400);
}
