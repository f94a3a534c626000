using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

// Network faults between peers. The world records them, so that checkers know which peers can reach each other.
public sealed partial class SimulatedWorld
{
    private readonly List<Cut> _cuts = [];
    private readonly HashSet<(PeerId, PeerId)> _forbidden = [];

    /// <summary>Probability that a frame of gossip, or a notice about such frames, is lost above a link: links themselves are reliable.</summary>
    public double Loss { get; set; }

    /// <summary>The number of frames dropped because of <see cref="Loss"/>.</summary>
    public long FramesLost { get; private set; }

    /// <summary>Cuts the links between two groups. If <paramref name="to"/> is null, the second group is all other participants.</summary>
    /// <param name="from">One side.</param>
    /// <param name="to">The other side.</param>
    /// <param name="oneWay">Only what <paramref name="from"/> sends is lost.</param>
    /// <returns>A handle that heals the partition when disposed.</returns>
    public IDisposable Partition(IReadOnlyCollection<Participant> from, IReadOnlyCollection<Participant>? to = null, bool oneWay = false)
    {
        ArgumentNullException.ThrowIfNull(from);
        PeerId[] side = [.. from.Select(peer => peer.Id)], other = [.. (to ?? [.. _participants.Except(from)]).Select(peer => peer.Id)];
        IDisposable rule = oneWay ? Links.PartitionOneWay(side, other) : Links.Partition(side, other);
        var cut = new Cut(this, [.. side], [.. other], rule);
        _cuts.Add(cut);
        return cut;
    }

    /// <summary>From now on the two cannot open a link.</summary>
    public void Forbid(Participant one, Participant other)
    {
        ArgumentNullException.ThrowIfNull(one);
        ArgumentNullException.ThrowIfNull(other);
        _forbidden.Add(Pair(one, other));
        Links.ForbidLink(one.Id, other.Id);
    }

    /// <summary>Undoes <see cref="Forbid"/>.</summary>
    public void Permit(Participant one, Participant other)
    {
        ArgumentNullException.ThrowIfNull(one);
        ArgumentNullException.ThrowIfNull(other);
        _forbidden.Remove(Pair(one, other));
        Links.AllowLink(one.Id, other.Id);
    }

    /// <summary>Whether two could open a link now.</summary>
    internal bool CanLink(Participant one, Participant other) =>
        !_forbidden.Contains(Pair(one, other)) && !_cuts.Exists(cut => cut.Separates(one.Id, other.Id));

    /// <summary>Whether any partition or forbidden link is in effect.</summary>
    internal bool IsCut => _cuts.Count > 0 || _forbidden.Count > 0;

    /// <summary>Whether a fault prevents a link between a peer and another member of its home network.</summary>
    internal bool HasUnreachableMember(Participant peer) => IsCut && MembersOf(peer.Home).Any(other => other != peer && !CanLink(peer, other));

    internal bool Loses(LinkFrame frame)
    {
        bool mayBeLost = Loss > 0 && !frame.IsBinary && Wire.IsLossy(frame.Payload.Span);
        if (!mayBeLost)
            return false;
        bool isLost = _losses.NextDouble() < Loss;
        if (isLost)
            FramesLost++;
        return isLost;
    }

    private static (PeerId, PeerId) Pair(Participant one, Participant other) => one.Id < other.Id ? (one.Id, other.Id) : (other.Id, one.Id);

    private sealed class Cut(SimulatedWorld world, HashSet<PeerId> side, HashSet<PeerId> other, IDisposable rule) : IDisposable
    {
        public bool Separates(PeerId one, PeerId two) => Crosses(one, two) || Crosses(two, one);

        public void Dispose()
        {
            world._cuts.Remove(this);
            rule.Dispose();
        }

        private bool Crosses(PeerId from, PeerId to) => side.Contains(from) && other.Contains(to);
    }
}
