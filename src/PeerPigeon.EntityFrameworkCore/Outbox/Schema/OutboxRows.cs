namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The row of an <see cref="OutboxLease"/>. Earlier releases also kept the <see cref="FormerRecords"/> in its table.</summary>
internal class LeaseRow
{
    public required string Network { get; init; }

    public required string Holder { get; init; }

    public Guid Version { get; init; }
}

/// <summary>Pins the version of a lease with a foreign key, while events of its network have deliveries.</summary>
/// <remarks>A relay of version 0.7.0 then cannot take the lease. It would fail those events, and send later ones of their keys.</remarks>
internal class FenceRow
{
    public required string Network { get; init; }

    public Guid Version { get; init; }
}

/// <summary>The single row that describes the database.</summary>
internal class DatabaseRow
{
    public int Id { get; init; } = 1;

    /// <summary>Tells databases apart. Equal connection strings can lead to different ones, as through an interceptor.</summary>
    public Guid RandomId { get; init; }

    /// <summary>The hash of the name under which the relay of a declared mesh has last read the database. A copy has another name.</summary>
    public Guid? RelayName { get; init; }

    /// <summary>The <see cref="EventRetention"/> in milliseconds; null if no instance has had one.</summary>
    public long? Retention { get; init; }

    /// <summary>When the retention ends, unless an instance renews it.</summary>
    public DateTimeOffset? RetentionValidUntil { get; init; }
}

/// <summary>A private or managed network in which the outbox of a declared mesh has run.</summary>
internal class NetworkRow
{
    public const string Table = "PeerPigeonOutboxNetwork";

    public required string Name { get; init; }

    public NetworkKind Kind { get; init; }
}

/// <summary>What the database knows of a room.</summary>
internal class RoomRow
{
    public const string Table = "PeerPigeonOutboxRoom";

    /// <inheritdoc cref="RoomRows.Tag" />
    public required string Tag { get; init; }

    /// <summary>The most closed kind of network that it has had.</summary>
    public NetworkKind Kind { get; init; }

    /// <summary>The hash of its network; null if it has had several.</summary>
    public Guid? Network { get; init; }

    /// <summary>Other replicas can save rows until they close the room too, so the next room of that name discards those.</summary>
    public bool IsDeleted { get; init; }
}

/// <summary>One of the <see cref="CallerKeys"/>.</summary>
internal class KeyRow
{
    /// <summary>A hash of the key and of everything that it belongs to.</summary>
    public Guid Id { get; init; }

    /// <inheritdoc cref="OutboxMessage.Room" />
    public string? Room { get; init; }

    /// <summary>The <see cref="OutboxMessage.Id"/> of its message.</summary>
    public Guid RowId { get; init; }

    /// <summary>Null until the cleanup has seen that its message is finished.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }
}

/// <summary>One of the <see cref="StoredSubscribers"/>, with one of its topics.</summary>
internal class SubscriberRow
{
    /// <summary>A hash of the other columns.</summary>
    public Guid Id { get; init; }

    /// <inheritdoc cref="OutboxMessage.Room" />
    public string? Room { get; init; }

    /// <summary>The hash of its network.</summary>
    public Guid Network { get; init; }

    public required string Name { get; init; }

    public required string Pattern { get; init; }

    /// <summary>The version of its registration; null if it is only expected.</summary>
    public long? Version { get; init; }

    public static SubscriberRow Of(string? room, Guid network, string name, string pattern, long? version) => new()
    {
        Id = Tables.Hash(FormattableString.Invariant($"{room} {network} {version} {name} {pattern}")),
        Room = room,
        Network = network,
        Name = name,
        Pattern = pattern,
        Version = version,
    };
}

/// <summary>One of the <see cref="Withdrawals"/>.</summary>
internal class WithdrawalRow
{
    /// <summary>The <see cref="OutboxMessage.Id"/> of a deleted row, or a random one for a retry.</summary>
    public Guid Id { get; init; }

    /// <summary>The hash of the row's network.</summary>
    public Guid Network { get; init; }

    public DateTimeOffset ExpiresAt { get; init; }
}

/// <summary>The running replay of one subscriber.</summary>
internal class ReplayRow
{
    /// <summary>The hash of its network.</summary>
    public Guid Network { get; init; }

    /// <inheritdoc cref="DeliveryRow.Lane" />
    public Guid Lane { get; init; }

    public Guid Id { get; init; }

    public required string Subscriber { get; init; }

    public DateTimeOffset Since { get; init; }

    /// <summary>Whether the subscriber's inbox also runs the events that it has booked.</summary>
    public bool BooksAgain { get; init; }

    /// <summary>The sequence number of the last row that has been searched.</summary>
    public long Cursor { get; init; }

    /// <summary>The number of its events; null until all rows have been searched.</summary>
    public int? Total { get; init; }

    public bool IsCancelled { get; init; }
}
