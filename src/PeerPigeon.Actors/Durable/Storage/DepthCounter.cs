using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Counts waiting messages by member, for reports.</summary>
internal sealed class DepthCounter
{
    private readonly Dictionary<PeerIdentity, Depth> _members = [];

    /// <summary>Counts a message that was added or, with a negative size, removed.</summary>
    public void Count(PeerId member, int size)
    {
        Depth depth = DepthOf(member);
        depth.Waiting += Math.Sign(size);
        depth.Bytes += size;
        RemoveIfEmpty(member, depth);
    }

    /// <summary>Notes the age of a message in memory. Spilled ones are younger.</summary>
    public void Index(PeerId member, long row, long storedAt) => DepthOf(member).InMemory.Add((storedAt, row));

    public void Unindex(PeerId member, long row, long storedAt)
    {
        Depth depth = DepthOf(member);
        depth.InMemory.Remove((storedAt, row));
        RemoveIfEmpty(member, depth);
    }

    public IEnumerable<QueueDepth> Report(long now, Func<PeerId, string?> nameOf) => _members.Select(member => new QueueDepth(
        nameOf(member.Key.Id) ?? member.Key.ToString(), member.Key.Id)
    {
        Waiting = member.Value.Waiting,
        Bytes = member.Value.Bytes,
        OldestAge = TimeSpan.FromMilliseconds(Math.Max(now - member.Value.InMemory.Min.StoredAt, 0)),
    });

    private Depth DepthOf(PeerId member) => _members.TryGetValue(member, out Depth? depth) ? depth : _members[member] = new();

    private void RemoveIfEmpty(PeerId member, Depth depth)
    {
        if (depth is { Waiting: 0, InMemory.Count: 0 })
            _members.Remove(member);
    }

    private sealed class Depth
    {
        public SortedSet<(long StoredAt, long Row)> InMemory { get; } = [];

        public int Waiting { get; set; }

        public long Bytes { get; set; }
    }
}
