namespace PeerPigeon.Transport;

/// <summary>A message or control frame in flight between a client and an in-memory hub.</summary>
internal readonly record struct MemoryHubItem(MemoryHubItemKind Kind, ReadOnlyMemory<byte> Payload = default, int? Code = null, string Reason = "");

/// <summary>The kind of a <see cref="MemoryHubItem"/>.</summary>
internal enum MemoryHubItemKind
{
    Message,
    Ping,
    Pong,
    Closed,
}

/// <summary>One direction of an in-memory hub connection: ordered delivery with random latency and a byte limit.</summary>
internal sealed class MemoryHubPipe
{
    private readonly InMemorySignaling _signaling;
    private readonly RandomStream _random;
    private readonly DeliveryQueue<MemoryHubItem> _queue;
    private readonly Lock _gate = new();
    private readonly Action _break;
    private long _last;
    private long _pending;
    private bool _closed;

    public MemoryHubPipe(InMemorySignaling signaling, ulong seed, IDeliveryTarget<MemoryHubItem> target, Action onBreak)
    {
        _signaling = signaling;
        _random = new(seed);
        _queue = new(signaling.MemoryScheduler.Clock, target);
        _break = onBreak;
    }

    /// <summary>Whether everything sent is silently dropped, as when a cable is pulled.</summary>
    public bool IsDead { get; set; }

    public long Pending => Interlocked.Read(ref _pending);

    public SendOutcome Send(ReadOnlyMemory<byte> payload)
    {
        InMemorySignalingOptions options = _signaling.Options;
        lock (_gate)
        {
            if (_closed)
                return SendOutcome.Closed;
            if (Pending + LinkCost.Of(payload.Length) > options.SendLimit)
            {
                Interlocked.Increment(ref _signaling.Counters.Full);
                return SendOutcome.Full;
            }

            Interlocked.Add(ref _pending, LinkCost.Of(payload.Length));
            if (_random.Chance(options.Breakage))
                _signaling.MemoryScheduler.Post(_break);
            else
                Enqueue(new(MemoryHubItemKind.Message, payload), options);
            return SendOutcome.Sent;
        }
    }

    public void Control(MemoryHubItemKind kind)
    {
        lock (_gate)
        {
            if (!_closed)
                Enqueue(new(kind), _signaling.Options);
        }
    }

    /// <summary>Queues a close after all earlier items; returns false if it was already closed.</summary>
    public bool Close(int? code, string reason)
    {
        lock (_gate)
        {
            if (_closed)
                return false;
            _closed = true;
            Enqueue(new(MemoryHubItemKind.Closed, default, code, reason), _signaling.Options);
            return true;
        }
    }

    /// <summary>Aborts: items in flight are lost, and the receiver is notified immediately.</summary>
    public void Break(string reason)
    {
        lock (_gate)
        {
            _closed = true;
            _queue.Replace(new(MemoryHubItemKind.Closed, default, null, reason));
        }
    }

    public void OnDelivered(MemoryHubItem item) => Interlocked.Add(ref _pending, -LinkCost.Of(item.Payload.Length));

    public void Resume() => _queue.Resume();

    public void Stop() => _queue.Stop();

    private void Enqueue(MemoryHubItem item, InMemorySignalingOptions options)
    {
        if (IsDead)
            return;
        _last = Math.Max(_last, _signaling.MemoryScheduler.Clock.Now + options.Latency(_random));
        _queue.Enqueue(item, _last);
    }
}
