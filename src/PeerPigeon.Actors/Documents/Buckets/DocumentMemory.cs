using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Documents;

/// <summary>Counts the entries of all buckets of a room against the memory budget of its process.</summary>
internal sealed class DocumentMemory
{
    private readonly bool _hasState;

    /// <param name="hasState">Whether the values are on disk, so that only the index takes memory.</param>
    public DocumentMemory(RoomMemory room, bool hasState, FormerNetworks former)
    {
        Room = room;
        _hasState = hasState;

        // This replaces the counts of an earlier home network, or of an actor that has restarted.
        room.Set(MemoryUse.Documents, CostOf(former.Entries, former.Bytes + former.QueueBytes));
        room.Set(MemoryUse.Cache, 0);
    }

    public RoomMemory Room { get; }

    /// <inheritdoc cref="Capacity.Count" />
    public void Count(EntryHead head, int sign) => Room.Add(MemoryUse.Documents, sign * CostOf(1, head.Size));

    public long CostOf(int entries, long bytes) => ((long)entries * MemoryBudget.EntryBytes) + (_hasState ? 0 : bytes);

    /// <summary>The memory that entries need beyond that of the ones they replace. Deletions need none, so that they always pass.</summary>
    public long GrowthOf(IReadOnlyCollection<EntryHead> incoming, IReadOnlyCollection<EntryHead> replaced) => incoming.All(head => head.IsDeletion)
        ? 0
        : CostOf(incoming.Count - replaced.Count, incoming.Sum(head => (long)head.Size) - replaced.Sum(head => (long)head.Size));
}
