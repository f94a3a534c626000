using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace PeerPigeon.Actors.Common;

/// <summary>The rules of <see cref="CallOptions.NotBefore"/> and <see cref="CallOptions.OrderingKey"/>, for the mesh and for outboxes.</summary>
internal static class Scheduling
{
    /// <param name="isWork">Whether one worker gets the message, and not a named member or every member.</param>
    /// <returns>Why the options cannot be used; null if they can.</returns>
    public static string? FindConflict(CallOptions options, bool isWork) => options switch
    {
        { NotBefore: not null, StrictOrder: true } => "a scheduled message has no place in an order; set only one of NotBefore and StrictOrder",
        { NotBefore: not null, OrderingKey: not null } => "a scheduled message has no place in an order; set only one of NotBefore and OrderingKey",
        { OrderingKey: not null, StrictOrder: true } => "StrictOrder already orders all keys; set only one of OrderingKey and StrictOrder",
        { OrderingKey: not null } when !isWork =>
            "OrderingKey applies only to work, because a member gets its messages in order anyway; omit it, or send to a role, a tag or any worker",
        _ => null,
    };

    /// <summary>The due time in milliseconds since 1970, rounded up; 0 if the message is due now.</summary>
    public static long DueTimeOf(CallOptions options, long now)
    {
        if (options.NotBefore is not { } time)
            return 0;
        long due = time.ToUnixTimeMilliseconds() + (time.UtcTicks % TimeSpan.TicksPerMillisecond == 0 ? 0 : 1);
        return due > now ? Math.Min(due, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()) : 0;
    }

    /// <summary>Stands for an ordering key within a selection; 0 without one. It is stored, so the formula must never change.</summary>
    /// <remarks>Two keys with the same hash merely share their order.</remarks>
    public static long HashOf(To selection, string? key)
    {
        if (key is null)
            return 0;
        byte[] hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{selection.Label}\n{key}"));
        return BinaryPrimitives.ReadInt64BigEndian(hash) | 1;
    }

    /// <summary>The same for the part of an event, from the hash of the whole. Each subscriber has its own order.</summary>
    public static long HashOfPart(To subscriber, long eventHash) =>
        eventHash == 0 || subscriber == To.Subscribers ? eventHash : HashOf(subscriber, eventHash.ToString(CultureInfo.InvariantCulture));
}
