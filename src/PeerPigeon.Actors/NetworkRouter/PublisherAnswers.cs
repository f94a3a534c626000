using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Paces publishers by holding their answers back (docs/algorithms.md, "Slow members").</summary>
/// <remarks>
/// The fastest neighbour sets the pace, until the backlog of a slower one is full. Answers are released one by one as that backlog drains.
/// A neighbour below <c>link.min-rate</c> sets none.
/// </remarks>
/// <param name="settings">The limits.</param>
/// <param name="neighbours">Their backlogs.</param>
internal sealed class PublisherAnswers(MeshSettings settings, Neighbours neighbours)
{
    // Callers that do not await their answers are not to be refused because of those held here, so some room is left.
    private readonly int _most = settings.Link.PacesPublishers ? settings.Router.InFlight / 2 : 0;
    private readonly SortedSet<PeerId> _congested = [];
    private readonly Queue<(IActorRef Asker, object Answer, long Bytes)> _held = [];

    /// <summary>What the broadcasts whose answers are held take in the backlog.</summary>
    public long HeldBytes { get; private set; }

    /// <param name="asker">The publisher.</param>
    /// <param name="options">Its options.</param>
    /// <param name="answer">Its answer.</param>
    /// <param name="bytes">What its broadcast takes in the backlog.</param>
    public void Give(IActorRef asker, SendOptions options, object answer, long bytes = 0)
    {
        if (options.IsUrgent || _held.Count >= _most || Excess() <= 0)
        {
            asker.Tell(answer);
            return;
        }

        _held.Enqueue((asker, answer, bytes));
        HeldBytes += bytes;
    }

    public void OnCongested(PeerId neighbour) => _congested.Add(neighbour);

    /// <summary>The link keeps up again, or ended.</summary>
    public void OnClear(PeerId neighbour)
    {
        _congested.Remove(neighbour);
        Release();
    }

    /// <summary>Gives the answers for which there is room now.</summary>
    public void Release()
    {
        if (_held.Count > 0)
            Release(Excess());
    }

    public void GiveAll() => Release(excess: 0);

    private void Release(long excess)
    {
        while (_held.TryPeek(out (IActorRef Asker, object Answer, long Bytes) first) && HeldBytes - first.Bytes >= excess)
        {
            HeldBytes -= _held.Dequeue().Bytes;
            first.Asker.Tell(first.Answer);
        }
    }

    // The bytes at the end of the backlog whose publishers have to wait.
    private long Excess()
    {
        long? ofFastest = null;
        long beyondLimit = 0;
        foreach (Neighbour neighbour in neighbours.All)
        {
            NeighbourBacklog backlog = neighbour.Backlog;
            if (backlog.IsBlocked && backlog.BytesPerSecond < settings.Link.MinRate)
                continue;
            // The data of a congested link queues where it cannot be counted.
            long waiting = backlog.IsBlocked ? backlog.Bytes : _congested.Contains(neighbour.Peer) ? long.MaxValue : 0;
            ofFastest = Math.Min(ofFastest ?? waiting, waiting);
            beyondLimit = Math.Max(beyondLimit, backlog.Bytes - LimitOf(backlog));
        }

        return Math.Max(ofFastest ?? 0, beyondLimit);
    }

    // A backlog is also full when its frames would expire before their turn.
    private long LimitOf(NeighbourBacklog backlog) =>
        (long)Math.Min(settings.Link.BacklogBytes, (backlog.DrainRate ?? long.MaxValue) * settings.Router.SeenWindow.TotalSeconds * 0.75);
}
