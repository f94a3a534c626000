namespace PeerPigeon.Actors;

/// <summary>Indexes and counts this peer's messages, and bounds the history of finished ones and the dead letters.</summary>
internal sealed class OutgoingTable(QueueContext context, Func<To, string> describe)
{
    // For handled messages, and for failed ones, so that successes do not displace failures.
    private const int HistoryLength = 1000;

    private const int DeadLetterDivisor = 4, MaxIdleAddressees = 4096;
    private const long KeyLifetime = TimeSpan.MillisecondsPerDay;

    private readonly SortedSet<OutgoingMessage> _all = new(OutgoingMessage.ByMessageId), _dead = new(OutgoingMessage.ByMessageId);
    private readonly Dictionary<DurableId, OutgoingMessage> _byId = [];      // by both of its ids
    private readonly Dictionary<UInt128, OutgoingMessage> _byKey = [];
    private readonly Dictionary<To, AddresseeQueue> _addressees = [];
    private readonly Queue<OutgoingMessage> _handled = [], _failed = [];
    private long _deadBytes;

    public QueueQuota Quota { get; } = new(context.Settings, describe);

    public IReadOnlyCollection<OutgoingMessage> Dead => _dead;

    public IReadOnlyDictionary<To, AddresseeQueue> Addressees => _addressees;

    public int Keys => _byKey.Count;

    public OutgoingMessage? Find(DurableId id) => _byId.GetValueOrDefault(id);

    public OutgoingMessage? FindByKey(UInt128 hash) => _byKey.GetValueOrDefault(hash) is { } message && HasKey(message) ? message : null;

    public IEnumerable<OutgoingMessage> After(DurableId? id)
    {
        OutgoingMessage? first = id is null ? null : new(row: 0, id, To.Any, "") { From = default };
        return first is null ? _all
            : OutgoingMessage.ByMessageId.Compare(first, _all.Max ?? first) >= 0 ? []
            : _all.GetViewBetween(first, _all.Max).Where(message => message.MessageId != id);
    }

    public void Add(OutgoingMessage message)
    {
        _all.Add(message);
        _byId[message.MessageId] = message;
        if (HasKey(message) && FindByKey(message.KeyHash) is not { HasBody: true })
            _byKey[message.KeyHash] = message;
        Count(message, 1);
        OnEntered(message);
    }

    /// <summary>Changes the state or the id of a message.</summary>
    public void Update(OutgoingMessage message, Action change)
    {
        Count(message, -1);
        change();
        Count(message, 1);
        OnEntered(message);
    }

    public void Delete(OutgoingMessage message)
    {
        if (Find(message.MessageId) != message)
            return;
        if (message.HasBody)
            Count(message, -1);      // the outcomes of the others stay counted
        _all.Remove(message);
        _byId.Remove(message.MessageId);
        _byId.Remove(message.Id);
        if (_byKey.GetValueOrDefault(message.KeyHash) == message)
            _byKey.Remove(message.KeyHash);
        context.Deadlines.Cancel(message.Timer);
        context.Journal.Delete(message.Row, message.HasBody);
    }

    public void SetTimer(OutgoingMessage message, long? at, Action then)
    {
        context.Deadlines.Cancel(message.Timer);
        message.Timer = at is { } time ? context.Deadlines.Add(time, then) : null;
    }

    private bool HasKey(OutgoingMessage message) => message.KeyHash != 0 && (message.HasBody || context.Now < message.FinishedAt + KeyLifetime);

    private void Count(OutgoingMessage message, int sign)
    {
        if (!_addressees.TryGetValue(message.To, out AddresseeQueue? queue))
        {
            if (_addressees.Count >= MaxIdleAddressees && _addressees.FirstOrDefault(old => old.Value.IsIdle) is { Value: not null } idle)
                _addressees.Remove(idle.Key);
            _addressees[message.To] = queue = new();
        }

        if (message.Id != message.MessageId)
            _ = sign > 0 ? _byId.TryAdd(message.Id, message) : _byId.Remove(message.Id);
        queue.Count(message, sign);
        if (message.State == QueueState.Waiting)
            Quota.Count(message.From, message.To, sign * message.Size);
        else if (message.State == QueueState.Dead && (sign > 0 ? _dead.Add(message) : _dead.Remove(message)))
            _deadBytes += sign * message.Size;
    }

    private void OnEntered(OutgoingMessage message)
    {
        if (message.State == QueueState.Waiting)
            return;
        SetTimer(message, message.HasBody ? null : message.FinishedAt + DurableId.Retention, () => Delete(message));
        if (!message.HasBody)
            Remember(message, message.State == QueueState.Handled ? _handled : _failed);
        while (_dead.Count > 1 && _deadBytes > context.Settings.QueueBytes / DeadLetterDivisor && _dead.Min is { } oldest)
        {
            context.Warn(oldest.MessageId, "this dead letter was purged, because dead letters exceed a quarter of storage.queue-bytes");
            Delete(oldest);
        }
    }

    private void Remember(OutgoingMessage message, Queue<OutgoingMessage> history)
    {
        history.Enqueue(message);
        if (history.Count <= HistoryLength)
            return;
        OutgoingMessage oldest = history.Dequeue();
        if (oldest.KeyHash == 0)
            Delete(oldest);
        else if (Find(oldest.MessageId) == oldest)
            SetTimer(oldest, oldest.FinishedAt + KeyLifetime, () => Delete(oldest));
    }
}

/// <summary>This peer's messages to one addressee or work queue.</summary>
internal sealed class AddresseeQueue
{
    private readonly long[] _counts = new long[(int)QueueState.Dead + 1];

    public SortedSet<OutgoingMessage> Waiting { get; } = new(OutgoingMessage.InOrder);

    /// <summary>The addressee's name when a message was last enqueued; otherwise empty.</summary>
    public string Name { get; private set; } = "";

    public long Bytes { get; private set; }

    public bool IsIdle => Waiting.Count == 0 && this[QueueState.Dead] == 0;

    public long this[QueueState state] => _counts[(int)state];

    public void Count(OutgoingMessage message, int sign)
    {
        _counts[(int)message.State] += sign;
        Name = message.Name.Length > 0 && (Name.Length == 0 || message.State == QueueState.Waiting) ? message.Name : Name;
        if (message.State == QueueState.Waiting && (sign > 0 ? Waiting.Add(message) : Waiting.Remove(message)))
            Bytes += sign * message.Size;
    }
}
