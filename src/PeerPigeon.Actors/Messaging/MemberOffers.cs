using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>The messages that each <see cref="GroupQueue"/> has assigned to one member, until the member settles them.</summary>
internal sealed class MemberOffers(NetworkContext network, MemberQueue member)
{
    // A signature costs far more than a message, so only those that stay unread get one.
    private static readonly TimeSpan ProofDelay = TimeSpan.FromSeconds(1);

    private readonly Queue<GroupOffer> _unsent = [];
    private readonly Queue<long> _unsigned = [];
    private readonly SortedDictionary<long, GroupOffer> _sent = [];
    private readonly Dictionary<string, long> _lastIds = new(StringComparer.Ordinal);
    private bool _hasSaidGoodbye;

    public bool HasUnsent => _unsent.Count > 0 || FindDueProof() is not null || OwesGoodbye;

    public bool AwaitsReceipts => _sent.Count > 0;

    // A leaf, or a member with a partial view, may not list this peer, and would hand its messages back to nobody.
    private bool OwesGoodbye => network.IsLeaving && !_hasSaidGoodbye && MayHandBack;

    private bool MayHandBack => AwaitsReceipts && member.Id != network.Self;

    /// <summary>The last message of a group that the member was given, so that idle members take turns.</summary>
    public long LastIdOf(string group) => _lastIds.GetValueOrDefault(group);

    public void Add(GroupOffer offer)
    {
        _unsent.Enqueue(offer);
        if (_lastIds.Count > 2 * MemberProfile.MaxGroups)
            _lastIds.Clear();
        _lastIds[offer.Queue.Group] = offer.Id;
    }

    public SessionMessage? Take()
    {
        if (!_unsent.TryDequeue(out GroupOffer? offer))
            return TakeProof();
        _hasSaidGoodbye = false;
        _sent.Add(offer.Id, offer);
        if (offer.Proof is null && member.Id != network.Self)
            _unsigned.Enqueue(offer.Id);
        offer.SentAt = network.Now;
        offer.SentToVersion = member.Profile.Version;
        offer.Missed = offer.Queue.TakeMissed();
        TimeSpan age = offer.IsReplay ? offer.SentAt - offer.Publication.PublishedAt : TimeSpan.Zero;
        return new SessionMessage.GroupMessage(offer.Id, offer.Queue.Group, offer.Missed, age, offer.Publication.Payload) { Proof = offer.Proof };
    }

    public void OnReceipt(SessionMessage.GroupReceipt receipt)
    {
        if (_sent.Remove(receipt.Id, out GroupOffer? offer))
            offer.Queue.OnReceipt(offer, member, receipt);
    }

    /// <summary>Hands the unsent messages back, so that the next dispatch chooses again.</summary>
    public void ReturnUnsent()
    {
        while (_unsent.TryDequeue(out GroupOffer? offer))
            offer.Queue.OnReturned(offer, member);
    }

    /// <summary>This peer leaves, and the member has received every message that it has not settled yet.</summary>
    public void Forget() => _sent.Clear();

    public void OnLost()
    {
        ReturnUnsent();
        foreach (GroupOffer offer in _sent.Values)
            offer.Queue.OnLost(offer, member);
        _sent.Clear();
    }

    private SessionMessage.GroupProof? TakeProof()
    {
        if (FindDueProof() is { } unread)
            return new(_unsigned.Dequeue(), network.Proofs.Sign(unread));
        if (!OwesGoodbye)
            return null;
        _hasSaidGoodbye = true;
        return new(Id: 0, Proof: default);
    }

    private GroupOffer? FindDueProof()
    {
        for (; _unsigned.TryPeek(out long id); _unsigned.Dequeue())
        {
            if (_sent.TryGetValue(id, out GroupOffer? offer))
                return network.IsLeaving || network.IsDue(offer.SentAt + ProofDelay) ? offer : null;
        }

        return null;
    }
}
