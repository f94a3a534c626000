using System.Runtime.CompilerServices;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Options for the outbox of one context. Each timeout and interval is between one millisecond and one day.</summary>
public sealed class MeshOutboxOptions
{
    /// <summary>The mesh that sends the messages, if the host has several.</summary>
    public string MeshName { get; set => field = value ?? throw new ArgumentNullException(nameof(value)); } = MeshRegistry.DefaultName;

    /// <summary>
    /// By default, a message is sent in the network of its scope's <see cref="CurrentRoom"/>, and without a room by the default mesh. If it is true,
    /// a scope without a room cannot add one. If it is false, or <see cref="MeshName"/> is set, that mesh sends all messages, also those of rooms.
    /// </summary>
    public bool? UseRooms { get; set; }

    /// <summary>How often the outbox looks for receipts, and for rows of other instances. The default is 1 second.</summary>
    /// <remarks>A commit through EF Core wakes the outbox at once. Each replica polls each database, and so keeps a connection to each.</remarks>
    public TimeSpan PollInterval { get; set => field = Check(value); } = TimeSpan.FromSeconds(1);

    /// <summary>How long the outbox waits after the mesh has refused a message, or the database has failed. The default is 10 seconds.</summary>
    public TimeSpan RetryDelay { get; set => field = Check(value); } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long the sending instance may be silent before another one on the same database takes over. The default is 30 seconds. Keep it at
    /// least three times as long as <see cref="PollInterval"/>.
    /// </summary>
    public TimeSpan LeaseTimeout { get; set => field = Check(value); } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// How long a due message may wait before the outbox is reported as stalled. The time for which its addressee is offline does not count. The
    /// default is 10 minutes.
    /// </summary>
    public TimeSpan StallTimeout { get; set => field = Check(value); } = TimeSpan.FromMinutes(10);

    /// <summary>
    /// How long an event stays in the table from its creation, so that <see cref="IMeshQueue.ReplayAsync"/> can send it again: up to 100 years. By
    /// default it is deleted when its subscribers have handled it.
    /// </summary>
    /// <remarks>
    /// The longest period among the instances of a database applies, until a day after the last instance with that period has stopped. Only an
    /// instance with this option starts a replay or deletes kept events.
    /// </remarks>
    public TimeSpan? KeepEvents
    {
        get;
        set => field = value is null || (value > TimeSpan.Zero && value <= TimeSpan.FromDays(36_525))
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, "KeepEvents must be positive and at most 100 years, or null to keep none");
    }

    private static TimeSpan Check(TimeSpan value, [CallerMemberName] string name = "") =>
        value >= TimeSpan.FromMilliseconds(1) && value <= TimeSpan.FromDays(1)
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, $"{name} must be between one millisecond and one day");
}
