using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Moves the items that this peer holds towards their addressees. It owns the flows, and routes answers to their transfers.</summary>
internal sealed class Forwarder
{
    private readonly QueueContext _context;
    private readonly Dictionary<FlowKey, ItemFlow> _flows = [];
    private readonly Dictionary<ItemKey, QueueItem> _items = [];
    private readonly Dictionary<FlowKey, FlowTail> _tails = [];
    private readonly Dictionary<long, Transfer> _rounds = [];
    private long _lastRound;
    private bool _hadLinks = true;

    public Forwarder(QueueContext context, Func<PeerId, bool> isInboxUnconfirmed)
    {
        _context = context;
        IsInboxUnconfirmed = isInboxUnconfirmed;
        context.Members.Changed += OnMembersChanged;
        context.Members.PresenceChanged += member =>
        {
            ForEachFlow(flow => flow.OnPresence(member));
            context.Clock.Once(this, TimeSpan.Zero, () => ForEachFlow(flow => flow.Review()));
        };
    }

    /// <summary>Raised when the addressee of an item is done with it, with the outcome of the message. The holder must remove it.</summary>
    public event Action<QueueItem, QueueState>? Done;

    /// <summary>Raised when custodians have taken over an item. The holder must remove it.</summary>
    public event Action<QueueItem>? HandedOver;

    /// <summary>Raised when the body of an item is damaged. The holder must remove it.</summary>
    public event Action<QueueItem>? Damaged;

    /// <summary>Raised when an item has gained a copy, or has been removed.</summary>
    public event Action? Progressed;

    /// <summary>Whether the inbox still has to ask a sender about the messages that it has loaded.</summary>
    public Func<PeerId, bool> IsInboxUnconfirmed { get; }

    public IEnumerable<ItemFlow> OwnMessages => _flows.Values.Where(flow => !flow.Key.IsNotices && flow.Key.From == _context.Self);

    public ItemFlow? FindFlow(FlowKey key) => _flows.GetValueOrDefault(key);

    public FlowTail? TailOf(FlowKey key) => _tails.Count == 0 ? null : _tails.GetValueOrDefault(key);

    /// <summary>Adds an item to the window of its flow.</summary>
    /// <param name="isFromTail">Whether it has just left the flow's tail.</param>
    public void Add(QueueItem item, bool isFromTail = false)
    {
        _items.Add(item.Key, item);
        if (!_flows.TryGetValue(item.Key.Flow, out ItemFlow? flow))
        {
            flow = new(_context, this, item.Key.Flow);
            _flows[item.Key.Flow] = flow;
        }

        if (isFromTail && !flow.IsEmpty)
            flow.Promote(item);
        else
            flow.Add(item);
    }

    /// <summary>The holder has added an item to the tail of its flow.</summary>
    public void OnSpilled(QueueItem item, FlowTail tail)
    {
        _tails[item.Key.Flow] = tail;
        FindFlow(item.Key.Flow)?.OnSpilled(item);
    }

    public void OnTailEnded(FlowKey key) => _tails.Remove(key);

    /// <inheritdoc cref="ItemFlow.Remove" />
    public void Remove(QueueItem item, bool releases)
    {
        if (!Holds(item))
            return;
        ItemFlow flow = _flows[item.Key.Flow];
        _items.Remove(item.Key);
        flow.Remove(item, releases);
        if (flow.IsEmpty)
            _flows.Remove(flow.Key);
        OnProgress();
    }

    public int CopiesOf(QueueItem item) => Holds(item) ? _flows[item.Key.Flow].CopiesOf(item) : 0;

    public void OnAnswer(PeerId member, QueuePacket.Answer answer)
    {
        if (_rounds.TryGetValue(answer.Round, out Transfer? transfer) && transfer.Target == member)
            transfer.OnAnswer(answer);
    }

    /// <summary>An addressee has lost messages, or wants those that it has deferred.</summary>
    public void OnResend(PeerId addressee)
    {
        FindFlow(new FlowKey(_context.Self, addressee, IsNotices: false))?.ResendToAddressee();
        foreach (ItemFlow flow in _flows.Values.Where(flow => flow.Key.To == addressee))
            flow.OfferDeferred();
    }

    public void OnRosterChanged() => ForEachFlow(flow =>
    {
        if (_context.IsRemoved(flow.Key.To))
            flow.Review();
    });

    /// <inheritdoc cref="Transfer.EndBurst" />
    public void EndBursts() => ForEachFlow(flow => flow.EndBurst());

    public void OnSessionLost(PeerId member) =>
        Array.ForEach([.. _rounds.Values.Where(transfer => transfer.Target == member)], transfer => transfer.OnSessionLost());

    /// <summary>Rounds start at a random number, because a member's answer to an earlier run of this actor may still arrive.</summary>
    public long BeginRound(Transfer transfer)
    {
        _lastRound = _lastRound > 0 ? _lastRound + 1 : _context.Mesh.Ports.NewRandom().NextInt64(1, 1L << 32);
        _rounds[_lastRound] = transfer;
        return _lastRound;
    }

    public void EndRound(long round) => _rounds.Remove(round);

    /// <returns>Null if it is damaged.</returns>
    /// <exception cref="IOException">The disk cannot be read at the moment.</exception>
    public byte[]? BodyOf(QueueItem item, bool isForAddressee)
    {
        if (item.ReadBody(_context) is not { } body)
        {
            Damaged?.Invoke(item);
            return null;
        }

        return isForAddressee || item.Key.From != _context.Self
            ? body
            : _context.Cipher.WithSignature(body, item.Signature ??= _context.Cipher.Sign(item.Key, body));
    }

    public void OnDone(QueueItem item, QueueState state)
    {
        if (Holds(item))
            Done?.Invoke(item, state);
    }

    public void OnHandedOver(QueueItem item) => HandedOver?.Invoke(item);

    public void OnProgress() => Progressed?.Invoke();

    // The holder looks a spilled item up by its key.
    private bool Holds(QueueItem item) => item.IsSpilled ? _flows.ContainsKey(item.Key.Flow) : _items.GetValueOrDefault(item.Key) == item;

    // A disconnected peer still lists the members for a while, so their return would not repeat what it has sent in vain.
    private void OnMembersChanged()
    {
        if (_context.Members.HasLinks && !_hadLinks)
            Array.ForEach([.. _rounds.Values], transfer => transfer.OnReconnected());
        _hadLinks = _context.Members.HasLinks;
        ForEachFlow(flow => flow.Review());
    }

    private void ForEachFlow(Action<ItemFlow> then)
    {
        foreach (ItemFlow flow in _flows.Values.ToArray().Where(flow => !flow.IsEmpty))
            then(flow);
    }
}
