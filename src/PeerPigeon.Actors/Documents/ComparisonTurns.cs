using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>When documents are compared, and with whom.</summary>
/// <remarks>
/// Mostly with a neighbour, over one link: first with those that may lack what came from another one. Now and then with any member, since a neighbour
/// may keep things back, and news travel farther so.
/// </remarks>
/// <param name="memory">Knows the members.</param>
/// <param name="comparison">Compares.</param>
/// <param name="after">How long after a change or an arrival.</param>
/// <param name="clock">The time.</param>
/// <param name="random">Chooses.</param>
internal sealed class ComparisonTurns(StorageMemory memory, DocumentComparison comparison, TimeSpan after, IActorClock clock, Random random)
{
    private const int FarComparisons = 4;

    private readonly SortedSet<PeerId> _behind = [];      // neighbours that may lack what came here

    private bool _isOver;

    /// <summary>Something is different from before: there, or here.</summary>
    public void Soon()
    {
        if (!clock.IsRunning(this))
            clock.Once(this, after * (0.5 + random.NextDouble()), Begin);
    }

    /// <summary>Entries came from a member. What was missed here, others behind this peer may have missed too.</summary>
    public void OnTaken(PeerId from)
    {
        _behind.UnionWith(memory.Links.Entries.Keys.Where(link => link != from));
        Soon();
    }

    /// <summary>Compares with the next one.</summary>
    public void Begin()
    {
        if (_isOver || memory.Members.IsEmpty)
            return;
        if (comparison.IsUnderWay)
        {
            Soon();
            return;
        }

        PeerId[] near = [.. memory.Members.Where(memory.Links.Contains)];
        _behind.IntersectWith(near);
        PeerId other = _behind.Count > 0 ? _behind.Min
            : near.Length > 0 && random.Next(FarComparisons) != 0 ? near[random.Next(near.Length)]
            : memory.Members[random.Next(memory.Members.Length)];
        _behind.Remove(other);
        comparison.Begin(other);
        if (_behind.Count > 0)
            Soon();
    }

    /// <summary>The members are those of another network from now on.</summary>
    public void End() => _isOver = true;
}
