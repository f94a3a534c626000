using PeerPigeon.Core;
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
    private const int FarComparisons = 4, SoonerWhileBehind = 5, MaxSooner = 20, PromptRounds = 2;

    private const string Periodic = "compare";

    private static readonly TimeSpan MaxInterval = TimeSpan.FromHours(4);

    private readonly SortedSet<PeerId> _behind = [];      // members that may lack what is here

    private int _idleRounds;
    private bool _isStopped;

    /// <summary>Schedules a comparison after a local or remote change.</summary>
    public void Schedule()
    {
        OnActivity();

        // A server has hundreds of neighbours to pass a change to.
        int sooner = Math.Max(catchUp.HasCompared ? 1 : SoonerWhileBehind, Math.Min(_behind.Count / 4, MaxSooner));
        if (!clock.IsRunning(this))
            clock.Once(this, settings.CompareAfter * (0.5 + random.NextDouble()) / sooner, Begin);
    }

    /// <summary>Returns to the short interval, because something has changed that a member may have missed.</summary>
    public void OnActivity()
    {
        if (_isStopped || (_idleRounds == 0 && clock.IsRunning(Periodic)))
            return;
        _idleRounds = 0;
        clock.Once(Periodic, settings.CompareEvery, OnPeriodic);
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
        comparison.Begin(other, memory.Holders[other]);
        if (_behind.Count > 0 || catchUp.State == CatchUpState.Pending)
            Schedule();
    }

    /// <summary>Stops scheduling, because the members now belong to another network.</summary>
    public void End() => _isStopped = true;

    private void OnPeriodic()
    {
        if (_isStopped)
            return;
        _idleRounds = catchUp.HasCompared ? _idleRounds + 1 : 0;
        clock.Once(Periodic, Handshakes.Backoff(settings.CompareEvery, 2 * (_idleRounds - PromptRounds), MaxInterval), OnPeriodic);
        Begin();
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
