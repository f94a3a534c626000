using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Schedules document comparisons (anti-entropy) and selects the member to compare with.</summary>
/// <remarks>
/// It prefers neighbours, first those that may lack entries received from another member. Occasionally it picks any member, because a neighbour may
/// withhold entries and updates spread faster that way. A peer that has not caught up compares sooner, and with members it has not tried. While
/// nothing changes, the interval between comparisons grows to hours.
/// </remarks>
/// <param name="memory">Knows the members.</param>
/// <param name="comparison">Runs the comparisons.</param>
/// <param name="catchUp">Knows whether this peer has compared, and with whom.</param>
/// <param name="settings">The intervals.</param>
/// <param name="clock">The clock.</param>
/// <param name="random">Selects members and adds jitter.</param>
internal sealed class ComparisonScheduler(
    StorageMemory memory, DocumentComparison comparison, CatchUp catchUp, DocumentSettings settings, IActorClock clock, Random random)
{
    private const int FarComparisons = 4, SoonerWhileBehind = 5, MaxSooner = 20;

    private const string Periodic = "compare";

    private static readonly TimeSpan MaxInterval = TimeSpan.FromHours(4);

    private readonly SortedSet<PeerId> _behind = [];      // members that may lack what is here

    private LinkTable _links = LinkTable.Empty;
    private DateTimeOffset _changedAt = DateTimeOffset.MinValue, _periodicAt = DateTimeOffset.MaxValue;
    private bool _isStopped;

    /// <summary>Schedules a comparison after a local or remote change.</summary>
    public void Schedule()
    {
        // A server has hundreds of neighbours to pass a change to.
        int sooner = Math.Max(catchUp.HasCompared ? 1 : SoonerWhileBehind, Math.Min(_behind.Count / 4, MaxSooner));
        if (!clock.IsRunning(this))
            clock.Once(this, settings.CompareAfter * (0.5 + random.NextDouble()) / sooner, Begin);
    }

    /// <summary>Returns to the short interval, because a document has changed and a member may have missed that.</summary>
    public void OnChanged()
    {
        _changedAt = clock.Now;
        if (_periodicAt > _changedAt + settings.CompareEvery)
            SchedulePeriodic(settings.CompareEvery);
    }

    /// <summary>Schedules the next periodic comparison. The longer nothing has changed, the later it is.</summary>
    /// <param name="isDiskBehind">Whether entries were refused until the disk catches up.</param>
    /// <param name="hasPending">Whether local writes are still unconfirmed, for example because their flood was in flight.</param>
    public void OnCompared(bool isDiskBehind, bool hasPending)
    {
        double ticks = catchUp.HasCompared && !isDiskBehind ? Math.Min(4.0 * (clock.Now - _changedAt).Ticks, MaxInterval.Ticks) : 0;
        TimeSpan least = hasPending && ticks > 0 ? settings.CompareAfter : settings.CompareEvery;
        SchedulePeriodic(TimeSpan.FromTicks((long)Math.Max(ticks, least.Ticks)));
    }

    /// <summary>Schedules a comparison over each new link, which may end a partition. A leaf begins its own.</summary>
    public void OnLinks()
    {
        if (ReferenceEquals(_links, memory.Links))
            return;
        foreach (LinkChange.Opened link in memory.Links.ChangesSince(_links).OfType<LinkChange.Opened>())
        {
            if (link.Entry.Role != LinkRole.Leaf)
                ScheduleWith(link.Entry.Peer);
        }

        _links = memory.Links;
    }

    /// <summary>Schedules comparisons with the other neighbours, which may also lack the entries just received from a member.</summary>
    public void OnTaken(PeerId from)
    {
        _behind.UnionWith(memory.Links.Entries.Keys.Where(link => link != from));
        Schedule();
    }

    /// <summary>Schedules a comparison with a member that lacks writes it was asked to confirm.</summary>
    public void ScheduleWith(PeerId member)
    {
        _behind.Add(member);
        Schedule();
    }

    /// <summary>Starts a comparison with the next member.</summary>
    private void Begin()
    {
        if (_isStopped || memory.Holders.IsEmpty)
            return;
        if (comparison.IsInProgress)
        {
            Schedule();
            return;
        }

        _behind.IntersectWith(memory.Holders.Keys);
        PeerId other = _behind.Count > 0 ? _behind.Min : Choose();
        _behind.Remove(other);
        SchedulePeriodic(settings.CompareEvery);      // in case it does not complete
        comparison.Begin(other, memory.Holders[other]);
        if (_behind.Count > 0 || catchUp.State == CatchUpState.Pending)
            Schedule();
    }

    /// <summary>Stops scheduling, because the members now belong to another network.</summary>
    public void End() => _isStopped = true;

    private void SchedulePeriodic(TimeSpan delay)
    {
        if (_isStopped)
            return;
        _periodicAt = clock.Now + delay;
        clock.Once(Periodic, delay, () =>
        {
            _periodicAt = DateTimeOffset.MaxValue;
            Begin();
        });
    }

    private PeerId Choose()
    {
        // Leaves compare with their uplinks by themselves, and their lines may be metered.
        PeerId[] all = [.. memory.Holders.Keys.Except(memory.Leaves)];
        if (all.Length == 0 || !catchUp.HasCompared)
            all = [.. memory.Holders.Keys];
        if (!catchUp.HasCompared && Array.FindAll(all, member => !catchUp.HasComparedWith(member)) is { Length: > 0 } untried)
            all = untried;
        PeerId[] near = Array.FindAll(all, memory.Links.Contains);
        return near.Length > 0 && random.Next(FarComparisons) != 0 ? near[random.Next(near.Length)] : all[random.Next(all.Length)];
    }
}
