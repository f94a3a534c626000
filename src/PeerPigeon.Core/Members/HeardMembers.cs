using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The members that announced themselves within the last one or two leases, each identified by eight bytes.</summary>
/// <remarks>It keeps two generations, which rotate when the young one is full or a lease has passed.</remarks>
internal sealed class HeardMembers
{
    private readonly TwoGenerationSet<ulong> _members;
    private MonotonicTime _rotatedAt;

    /// <summary>Creates an empty set.</summary>
    /// <param name="capacity">Members per generation.</param>
    /// <param name="now">The time at which the first generation begins.</param>
    public HeardMembers(int capacity, MonotonicTime now)
    {
        _members = new(capacity);
        _rotatedAt = now;
    }

    /// <summary>Records that a member announced itself.</summary>
    /// <param name="position">The member's position on the ring.</param>
    /// <param name="lease">How long an announcement is valid at this peer.</param>
    /// <param name="now">The current time.</param>
    /// <returns>Whether the member was not in the set.</returns>
    public bool Note(RingPosition position, TimeSpan lease, MonotonicTime now)
    {
        if (_members.IsYoungFull || now - _rotatedAt >= lease)
        {
            _members.Rotate();
            if (now - _rotatedAt >= 2 * lease)
                _members.Old.Clear();
            _rotatedAt = now;
        }

        return _members.Young.Add(position.Prefix) && !_members.Old.Contains(position.Prefix);
    }
}
