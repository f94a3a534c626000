namespace PeerPigeon.Actors;

/// <summary>How a host manages its rooms. Pass them to <c>AddMeshRooms</c>, or set them with <c>Configure&lt;MeshRoomsOptions&gt;</c>.</summary>
public sealed class MeshRoomsOptions
{
    private static readonly TimeSpan Longest = TimeSpan.FromDays(1);

    /// <summary>How often the <see cref="IRoomSource"/> is read, so that a replica notices the changes that another one has made.</summary>
    /// <value>Up to one day; the default is 30 seconds. With <see cref="Timeout.InfiniteTimeSpan"/>, only a refresh reads it.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is zero, negative or too long.</exception>
    public TimeSpan PollInterval
    {
        get;
        set
        {
            bool isInRange = value > TimeSpan.Zero && value <= Longest;
            field = isInRange || value == Timeout.InfiniteTimeSpan
                ? value
                : throw new ArgumentOutOfRangeException(nameof(value), value, "PollInterval must be above zero and at most one day, or infinite");
        }
    } = TimeSpan.FromSeconds(30);

    /// <summary>How long the readiness check waits for the initial rooms to open and catch up. It then passes, and reports the late ones.</summary>
    /// <value>Up to one day; the default is two minutes. With zero, the check does not wait for rooms.</value>
    /// <remarks>
    /// It counts from the first check that has no other reason to fail. A room without a state directory that is alone at a hub which has just
    /// started is not ready until that hub has run for <c>fallback.hub-warmup</c>.
    /// </remarks>
    /// <exception cref="ArgumentOutOfRangeException">The value is negative or too long.</exception>
    public TimeSpan ReadyTimeout
    {
        get;
        set => field = value >= TimeSpan.Zero && value <= Longest
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, "ReadyTimeout must be from zero to one day");
    } = TimeSpan.FromMinutes(2);
}
