using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>When documents are compared, and with whom.</summary>
/// <remarks>
/// Mostly with a neighbour, over one link: first with those that may lack what came from another one. Now and then with any member, since a neighbour
/// may keep things back, and news travel farther so. A peer that has not caught up yet compares sooner, and with members that it has not tried.
/// </remarks>
/// <param name="memory">Knows the members.</param>
/// <param name="comparison">Compares.</param>
/// <param name="catchUp">Knows whether this peer has compared, and with whom.</param>
/// <param name="after">How long after a change or an arrival.</param>
/// <param name="clock">The time.</param>
/// <param name="random">Chooses.</param>
internal sealed class ComparisonTurns(
    StorageMemory memory, DocumentComparison comparison, CatchUp catchUp, TimeSpan after, IActorClock clock, Random random)
{
    private const int FarComparisons = 4, SoonerWhileBehind = 5;

    private readonly SortedSet<PeerId> _behind = [];      // members that may lack what is here

    private bool _isOver;

    /// <summary>Something is different from before: there, or here.</summary>
    public void Soon()
    {
        if (!clock.IsRunning(this))
            clock.Once(this, after * (0.5 + random.NextDouble()) / (catchUp.HasCompared ? 1 : SoonerWhileBehind), Begin);
    }

    /// <summary>Entries came from a member. What was missed here, others behind this peer may have missed too.</summary>
    public void OnTaken(PeerId from)
    {
        _behind.UnionWith(memory.Links.Entries.Keys.Where(link => link != from));
        Soon();
    }

    /// <summary>A member lacks something that is awaited to be there.</summary>
    public void SoonWith(PeerId member)
    {
        _behind.Add(member);
        Soon();
    }

    /// <summary>Compares with the next one.</summary>
    public void Begin()
    {
        if (_isOver || memory.Holders.IsEmpty)
            return;
        if (comparison.IsUnderWay)
        {
            Soon();
            return;
        }

        _behind.IntersectWith(memory.Holders.Keys);
        PeerId other = _behind.Count > 0 ? _behind.Min : Choose();
        _behind.Remove(other);
        comparison.Begin(other, memory.Holders[other]);
        if (_behind.Count > 0 || catchUp.State == CatchUpState.Pending)
            Soon();
    }

    /// <summary>The members are those of another network from now on.</summary>
    public void End() => _isOver = true;

    private PeerId Choose()
    {
        PeerId[] all = [.. memory.Holders.Keys];
        if (!catchUp.HasCompared && Array.FindAll(all, member => !catchUp.HasComparedWith(member)) is { Length: > 0 } untried)
            all = untried;
        PeerId[] near = Array.FindAll(all, memory.Links.Contains);
        return near.Length > 0 && random.Next(FarComparisons) != 0 ? near[random.Next(near.Length)] : all[random.Next(all.Length)];
    }
}
