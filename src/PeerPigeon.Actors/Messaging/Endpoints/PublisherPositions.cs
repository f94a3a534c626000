using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>
/// Counts how many of each publisher's publications on one pattern were received or reported as missed. Only the messaging actor uses it.
/// </summary>
internal sealed class PublisherPositions
{
    private const int MaxPublishers = 4096;

    private readonly TwoGenerationDictionary<(PeerIdentity, long), Position> _positions = new(MaxPublishers);
    private (PeerIdentity Member, long Journal, Position? Position) _last;      // publications arrive in runs

    public Position Of(PeerIdentity member, long journal)
    {
        if (_last.Position is { } last && _last.Journal == journal && _last.Member == member)
            return last;
        if (!_positions.TryPromote((member, journal), out Position? position))
        {
            position = new();
            _positions.Set((member, journal), position);
        }

        _last = (member, journal, position);
        return position;
    }

    public sealed class Position
    {
        public long Sequence { get; set; }

        /// <summary>The time up to which the publications are accounted for; null at the first contact.</summary>
        public MonotonicTime? Until { get; set; }
    }
}
