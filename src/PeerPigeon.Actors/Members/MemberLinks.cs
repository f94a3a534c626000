using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Members;

/// <summary>The open links of one network whose other end takes part in membership.</summary>
internal sealed class MemberLinks(MembersSettings settings, MemberList members, IActorClock clock)
{
    private readonly SortedDictionary<PeerId, MemberLink> _links = [];

    public int Count => _links.Count;

    public MemberLink? Find(PeerId peer) => _links.GetValueOrDefault(peer);

    public IEnumerable<MemberLink> With(LinkRole role) => _links.Values.Where(link => link.Role == role);

    /// <summary>Whether the link is still the open one to its peer.</summary>
    public bool IsOpen(MemberLink link) => Find(link.Peer) == link;

    public MemberLink Add(LinkEntry entry) =>
        _links[entry.Peer] = new(
            entry, new RateLimit(settings.VerificationsPerSecond, settings.VerificationBurst), new DirectoryTransfer(entry.Actor, members, clock))
        {
            OpenedAt = clock.Now,
        };

    /// <returns>Null if the peer had no link.</returns>
    public MemberLink? Remove(PeerId peer)
    {
        if (_links.Remove(peer, out MemberLink? link))
            link.Transfer.Stop();
        return link;
    }
}

/// <summary>The membership state of one link.</summary>
/// <param name="budget">Limits the signature checks for the neighbour's notices.</param>
/// <param name="transfer">Sends to the neighbour.</param>
internal sealed class MemberLink(LinkEntry entry, RateLimit budget, DirectoryTransfer transfer)
{
    public PeerId Peer => entry.Peer;

    public LinkRole Role => entry.Role;

    public RateLimit Budget => budget;

    public DirectoryTransfer Transfer => transfer;

    public MonotonicTime OpenedAt { get; init; }

    public bool KeepsDirectory { get; } = entry.Capabilities?.Contains(Capabilities.Messaging) == true;

    public bool IsServer { get; } = entry.Capabilities?.Contains(Capabilities.Server) == true;

    /// <summary>When its digest was last answered.</summary>
    public MonotonicTime AnsweredAt { get; set; } = MonotonicTime.MinValue;

    /// <summary>Whether this peer, as a newcomer, has asked for the neighbour's members and has not fetched them yet.</summary>
    public bool IsAskedEarly { get; set; }

    /// <summary>Whether the neighbour, as a newcomer, has asked for the members. The first answer then does not delay the second.</summary>
    public bool HasAskedEarly { get; set; }

    /// <summary>How many of its digests were answered.</summary>
    public long Answers { get; set; }

    /// <summary>The parts of its digest that have arrived so far.</summary>
    public List<KnownMember> Digest { get; } = [];

    /// <summary>Whether the two member lists have been equal, or this peer has fetched the difference, since the link opened.</summary>
    public bool IsSynchronized { get; set; }

    /// <summary>When its last membership frame arrived.</summary>
    public MonotonicTime ReceivedAt { get; set; }

    /// <summary>Whether this peer, as a leaf, has sent it an interest.</summary>
    public bool HasInterest { get; set; }

    /// <summary>Whether an entry describes this link, with the same capabilities.</summary>
    public bool IsSame(LinkEntry other) => other.Identity == entry.Identity && other.Capabilities!.Value.SequenceEqual(entry.Capabilities!.Value);
}
