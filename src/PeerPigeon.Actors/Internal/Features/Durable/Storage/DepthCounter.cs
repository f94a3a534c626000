using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Counts waiting messages by member, for reports.</summary>
internal sealed class DepthCounter
{
    private readonly Dictionary<PeerIdentity, Depth> _members = [];

    /// <summary>Counts a message that was added or, with a negative size, removed.</summary>
    public void Count(PeerId member, long row, long storedAt, int size)
    {
        if (!_members.TryGetValue(member, out Depth? depth))
            _members[member] = depth = new();
        _ = size > 0 ? depth.Messages.Add((storedAt, row)) : depth.Messages.Remove((storedAt, row));
        if ((depth.Bytes += size) == 0)
            _members.Remove(member);
    }

    public IEnumerable<QueueDepth> Report(long now, Func<PeerId, string?> nameOf) => _members.Select(member => new QueueDepth(
        nameOf(member.Key.Id) ?? member.Key.ToString(), member.Key.Id)
    {
        Waiting = member.Value.Messages.Count,
        Bytes = member.Value.Bytes,
        OldestAge = TimeSpan.FromMilliseconds(Math.Max(now - member.Value.Messages.Min.StoredAt, 0)),
    });

    private sealed class Depth
    {
        public SortedSet<(long StoredAt, long Row)> Messages { get; } = [];

        public long Bytes { get; set; }
    }
}
