using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Durable;

/// <summary>Counts the stored content of this peer's messages and jobs, and evicts failed ones when new ones need their room.</summary>
internal sealed class OutgoingQuota(QueueContext context, Func<To, string> describe)
{
    private readonly QueueQuota _all = new(context.Settings, describe);
    private readonly QueueQuota _pinned = new(context.Settings, describe);      // what an eviction cannot free

    public BacklogMemory Memory { get; } = new(context, MemoryUse.Outbox);

    /// <summary>Each finds its oldest message that may be evicted.</summary>
    public List<Func<EvictionSearch, Eviction?>> Sources { get; } = [];

    public Meter MeterOf(To to) => new(_all.MeterOf(context.Self, to), _pinned.MeterOf(context.Self, to), Memory);

    /// <summary>Counts bytes that were added or, with negative sizes, removed.</summary>
    /// <param name="to">The addressee or the selection.</param>
    /// <param name="size">All bytes.</param>
    /// <param name="pinnedSize">Those that no eviction can free.</param>
    public void Count(To to, long size, long pinnedSize)
    {
        _all.Count(context.Self, to, size);
        _pinned.Count(context.Self, to, pinnedSize);
        Memory.CountBodies(size);
    }

    /// <inheritdoc cref="QueueQuota.FindShortage" />
    public string? FindShortage() => _all.FindShortage();

    /// <summary>Whether more bytes fit without an eviction.</summary>
    /// <exception cref="MeshException">They would not fit after one either.</exception>
    public bool HasFreeRoom(To to, long size) =>
        _pinned.Allows(context.Self, to, size) ? _all.Allows(context.Self, to, size) : throw NoRoom(_pinned, to, size);

    /// <summary>Evicts what is necessary to store more. It evicts nothing if that would not be enough.</summary>
    /// <param name="to">The addressee or the selection.</param>
    /// <param name="size">The additional bytes.</param>
    /// <param name="revived">The messages that the call revives. They are not evicted.</param>
    /// <exception cref="MeshException">There is no room.</exception>
    public void MakeRoom(To to, long size, HashSet<DurableId> revived)
    {
        while (!HasFreeRoom(to, size))
        {
            EvictionSearch search = new(context, _all.IsAtAddresseeLimit(context.Self, to, size) ? to : (To?)null, revived);
            if (Sources.Select(find => find(search)).OfType<Eviction>().MinBy(found => found.Id.Sequence) is not { } oldest)
            {
                if (search.HasFresh)
                    throw NoRoom(_all, to, size);
                return;
            }

            context.Warn(oldest.Id, $"its content was evicted, because new messages need its room in the quota; its state was {oldest.State}");
            oldest.Evict();
        }
    }

    private MeshException NoRoom(QueueQuota quota, To to, long size) => new(
        MeshErrors.StoreFull,
        $"there is no room for a durable message of {size} bytes: {quota.Explain(context.Self, to, size)}; "
        + "wait for receipts, cancel messages or purge failed ones (pigeon queue lists them), or raise the limit");

    /// <summary>Counts for one selection, without a lookup.</summary>
    public sealed class Meter(QueueQuota.Meter all, QueueQuota.Meter pinned, BacklogMemory memory)
    {
        public void Count(long size, bool isPinned)
        {
            all.Count(size);
            memory.CountBodies(size);
            if (isPinned)
                pinned.Count(size);
        }
    }
}

/// <summary>A failed message whose content may be evicted.</summary>
internal sealed record Eviction(DurableId Id, QueueState State, Action Evict);

/// <summary>The conditions of one eviction.</summary>
/// <param name="context">Has the clocks.</param>
/// <param name="only">The addressee or selection whose messages would make room; null for any.</param>
/// <param name="revived">The messages that must stay.</param>
internal sealed class EvictionSearch(QueueContext context, To? only, HashSet<DurableId> revived)
{
    private readonly long _now = Math.Min(context.Now, context.Steady + ClockSteps.Tolerance), _confirmed = context.Confirmed.Now;

    /// <summary>The addressee or selection whose messages would make room; null for any.</summary>
    public To? Only => only;

    /// <summary>Whether a message was passed over because of <see cref="MayBeFresh"/>.</summary>
    public bool HasFresh { get; set; }

    /// <param name="to">The addressee or consumer of a message.</param>
    /// <param name="selection">For a part, the selection of the whole.</param>
    public bool Selects(To to, To? selection) => only is null || to == only || selection == only;

    public bool IsRevived(DurableId id) => revived.Contains(id);

    /// <summary>Whether a message may have expired only because the clock is, or was, ahead.</summary>
    public bool MayBeFresh(long row, QueueState state, long expires, long surelyOverAt)
    {
        bool isUnconfirmed = context.Journal.IsOld(row) && expires > _confirmed;
        bool mayBeFresh = state == QueueState.Expired && (surelyOverAt > _now || isUnconfirmed);
        HasFresh |= mayBeFresh;
        return mayBeFresh;
    }
}
