namespace PeerPigeon.Actors;

/// <summary>Shares a peer's line among all links of its mesh, by deciding which of them may send bulk data. It is thread-safe.</summary>
/// <remarks>
/// Every busy link keeps a few packets in flight, whatever its congestion control measures, and dozens of links queue a slow line for seconds.
/// Links therefore take <i>turns</i>, round-robin. The number of simultaneous turns follows the measured rate. A low rate can also mean that the
/// receivers are slow, so one waiting link pings its peer, and a quick answer starts further turns. Other traffic never needs a turn.
/// </remarks>
internal sealed class SendScheduler
{
    // With two, one link fills the line while the other starts or ends its turn.
    private const int MinTurns = 2;

    // At this rate, what a link needs to stay busy queues the line for about 200 ms.
    private const int BytesPerSecondAndTurn = 24_000;

    private static readonly TimeSpan TurnTime = TimeSpan.FromMilliseconds(500), ExtraTurnTime = TimeSpan.FromSeconds(2);

    // Turns shrink so that every link sends within about this time, and no receiver gives up on its transfer.
    private static readonly TimeSpan RoundTime = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RateInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly HashSet<Ticket> _sending = [];
    private readonly List<Ticket> _waiting = [];
    private Ticket? _prober;
    private TimeSpan _countedSince;
    private long _countedBytes;
    private double _bytesPerSecond;

    /// <inheritdoc cref="LinkQueues" path="/summary" />
    public LinkQueues Queues { get; } = new();

    private int Turns => Math.Max(MinTurns, (int)(_bytesPerSecond / BytesPerSecondAndTurn));

    /// <summary>Starts a turn, or queues the link for one. <see cref="Leave"/> must follow in both cases.</summary>
    /// <returns>Whether the turn has started.</returns>
    public bool Enter(Ticket ticket, TimeSpan now)
    {
        lock (_gate)
        {
            Measure(now);
            if (_waiting.Count == 0 && _sending.Count < Turns)
                return _sending.Add(ticket);
            _waiting.Add(ticket);
            Admit(Turns);
            return false;
        }
    }

    /// <summary>Ends a turn, or the wait for one.</summary>
    public void Leave(Ticket ticket)
    {
        lock (_gate)
        {
            if (!_sending.Remove(ticket))
                _waiting.Remove(ticket);
            if (_prober == ticket)
                _prober = null;
            Admit(Turns);
        }
    }

    public (bool HasTurn, bool MustProbe) StateOf(Ticket ticket)
    {
        lock (_gate)
            return (_sending.Contains(ticket), _prober == ticket);
    }

    /// <summary>Whether a turn of this age must end. That happens only while more links want to send than the rate allows.</summary>
    public bool IsOver(TimeSpan age)
    {
        lock (_gate)
        {
            return _waiting.Count > 0
                ? age >= TurnTime || age >= RoundTime * _sending.Count / _waiting.Count
                : age >= ExtraTurnTime && _sending.Count > Turns;
        }
    }

    /// <summary>Counts bulk data that a link has accepted.</summary>
    public void OnSent(int bytes, TimeSpan now)
    {
        lock (_gate)
        {
            Measure(now);
            _countedBytes += bytes;
        }
    }

    /// <summary>Takes the result of a probe: whether the line has at most a short queue.</summary>
    public void OnProbed(Ticket ticket, bool isClear)
    {
        lock (_gate)
        {
            if (_prober != ticket)
                return;

            // The next link in the queue tries after a failure, because this one may only be far away or dead.
            _prober = isClear ? null : _waiting[(_waiting.IndexOf(ticket) + 1) % _waiting.Count];
            if (isClear)
                Admit(_sending.Count + 1 + (_sending.Count / 4));
            else
                _prober!.Notify();
        }
    }

    private void Measure(TimeSpan now)
    {
        TimeSpan elapsed = now - _countedSince;
        if (elapsed < RateInterval)
            return;
        double rate = _countedBytes / elapsed.TotalSeconds;
        _bytesPerSecond = rate + ((_bytesPerSecond - rate) / Math.Pow(2, elapsed / RateInterval));
        (_countedSince, _countedBytes) = (now, 0);
        Admit(Turns);
    }

    private void Admit(int turns)
    {
        while (_sending.Count < turns && _waiting is [var next, ..])
        {
            _waiting.RemoveAt(0);
            _sending.Add(next);
            _prober = _prober == next ? null : _prober;
            next.Notify();
        }

        if (_prober is null && _waiting is [var first, ..])
            (_prober = first).Notify();
    }

    /// <summary>Identifies a link.</summary>
    /// <param name="notify">Called when <see cref="StateOf"/> has changed. It runs under a lock, so it must only post a message.</param>
    public sealed class Ticket(Action notify)
    {
        public void Notify() => notify();
    }
}
