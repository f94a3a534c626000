using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>Shares a peer's line among all links of its mesh, by deciding which of them may send bulk data. It is thread-safe.</summary>
/// <remarks>
/// Every busy link keeps a few packets in flight, whatever its congestion control measures, and dozens of links queue a slow line for seconds.
/// Links therefore take <i>turns</i>, round-robin. The number of simultaneous turns follows the measured rate. A low rate can also mean that the
/// receivers are slow, so one waiting link pings its peer, and an answer that has met no queue <i>grants</i> further turns.
/// Small messages never need a turn. Large ones, and backlogs of small ones, need it only when many sessions send them at once.
/// </remarks>
internal sealed class SendScheduler
{
    // With two, one link fills the line while the other starts or ends its turn.
    private const int MinTurns = 2;

    // At this rate, what a link needs to stay busy queues the line for about 200 ms.
    private const int BytesPerSecondAndTurn = 24_000;

    // The queue of a full line empties briefly whenever a turn ends. Each ping that has met a queue therefore outvotes one that has not.
    private const int MaxQueueVotes = 3;

    private static readonly TimeSpan TurnTime = TimeSpan.FromMilliseconds(500), RecheckInterval = TimeSpan.FromSeconds(2);

    // Turns shrink so that every link sends within about this time, and no receiver gives up on its transfer.
    private static readonly TimeSpan RoundTime = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RateInterval = TimeSpan.FromSeconds(1), ExemptionTime = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly List<Ticket> _sending = [];      // the oldest turn first
    private readonly List<Ticket> _waiting = [];
    private readonly Dictionary<object, MonotonicTime> _exempt = [];      // sessions, and when each last sent
    private Ticket? _prober, _rechecker;
    private MonotonicTime _countedSince = MonotonicTime.Start, _recheckedAt = MonotonicTime.Start;
    private TimeSpan _queueDelay;
    private int _granted, _queueVotes;
    private long _countedBytes;
    private double _bytesPerSecond;

    /// <inheritdoc cref="LinkQueues" path="/summary" />
    public LinkQueues Queues { get; } = new();

    /// <summary>How long the last probe waited on the line.</summary>
    public TimeSpan QueueDelay
    {
        get
        {
            lock (_gate)
                return _queueDelay;
        }

        set
        {
            lock (_gate)
                _queueDelay = value;
        }
    }

    private int TurnsByRate => Math.Max(MinTurns, (int)(_bytesPerSecond / BytesPerSecondAndTurn));

    private int NextGrant => _sending.Count + 1 + (_sending.Count / 4);

    private int Turns => Math.Max(TurnsByRate, _granted);

    /// <summary>Whether a session may send a full segment of interactive data without a turn. Only as many may as the rate allows turns.</summary>
    public bool TryExempt(object session, MonotonicTime now)
    {
        lock (_gate)
        {
            if (!_exempt.ContainsKey(session))
            {
                foreach ((object other, MonotonicTime sentAt) in _exempt)
                {
                    if (now - sentAt >= ExemptionTime)
                        _exempt.Remove(other);
                }

                if (_exempt.Count >= TurnsByRate)
                    return false;
            }

            _exempt[session] = now;
            return true;
        }
    }

    public void EndExemption(object session)
    {
        lock (_gate)
            _exempt.Remove(session);
    }

    /// <summary>Starts a turn, or queues the link for one. <see cref="Leave"/> must follow in both cases.</summary>
    /// <returns>Whether the turn has started.</returns>
    public bool Enter(Ticket ticket, MonotonicTime now)
    {
        lock (_gate)
        {
            Measure(now);
            if (_waiting.Count == 0 && _sending.Count < Turns)
            {
                if (_rechecker == ticket)
                    _rechecker = null;
                _sending.Add(ticket);
                return true;
            }

            _waiting.Add(ticket);
            Admit();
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
            if (_rechecker == ticket)
                _granted = Math.Min(_granted, _sending.Count);
            if (_sending.Count + _waiting.Count == 0)
            {
                _granted = 0;
                _queueVotes = 0;
                _queueDelay = TimeSpan.Zero;
            }

            Admit();
        }
    }

    public (bool HasTurn, bool MustProbe) StateOf(Ticket ticket)
    {
        lock (_gate)
            return (_sending.Contains(ticket), _prober == ticket);
    }

    /// <summary>Whether a turn of this age must end. That happens only while more links want to send than the rate allows.</summary>
    public bool IsOver(Ticket ticket, TimeSpan age, MonotonicTime now)
    {
        lock (_gate)
        {
            if (_waiting.Exists(other => other != _rechecker))
                return age >= TurnTime || age >= RoundTime * _sending.Count / _waiting.Count;

            // Only a waiting link can probe, so one link at a time gives up a granted turn and checks that the line is still clear.
            // That idles the link for two round trips, so it falls to the oldest turn, and thus to every link equally.
            bool isDue = age >= RecheckInterval && now - _recheckedAt >= RecheckInterval;
            if (!isDue || _sending.Count <= TurnsByRate || _sending[0] != ticket)
                return false;

            bool isRechecking = _waiting.Count > 0 || (_rechecker is not null && _sending.Contains(_rechecker));
            if (isRechecking)
                return false;

            _recheckedAt = now;
            _rechecker = ticket;
            return true;
        }
    }

    /// <summary>Counts bulk data that a link has accepted.</summary>
    public void OnSent(int bytes, MonotonicTime now)
    {
        lock (_gate)
        {
            Measure(now);
            _countedBytes += bytes;
        }
    }

    /// <summary>A probe took clearly longer than its link's shortest round trip.</summary>
    public void OnQueueSeen()
    {
        lock (_gate)
            _queueVotes = Math.Min(_queueVotes + 1, MaxQueueVotes);
    }

    /// <summary>Takes the result of a probe: whether the line has at most a short queue.</summary>
    public void OnProbed(Ticket ticket, bool isClear)
    {
        lock (_gate)
        {
            if (_prober != ticket)
                return;
            if (isClear && _queueVotes > 0)
            {
                _queueVotes--;
                isClear = false;
            }

            // The next link in the queue tries after a failure, because this one may only be far away or dead.
            _prober = isClear || _waiting.Count == 0 ? null : _waiting[(_waiting.IndexOf(ticket) + 1) % _waiting.Count];
            _granted = isClear ? NextGrant : _granted / 2;
            _rechecker = null;
            if (isClear)
                Admit();
            else
                _prober?.Notify();
        }
    }

    private void Measure(MonotonicTime now)
    {
        TimeSpan elapsed = now - _countedSince;
        if (elapsed < RateInterval)
            return;
        double rate = _countedBytes / elapsed.TotalSeconds;
        _bytesPerSecond = rate + ((_bytesPerSecond - rate) / Math.Pow(2, elapsed / RateInterval));
        _countedSince = now;
        _countedBytes = 0;

        // A grant that is not used says nothing about the line later on.
        _granted = Math.Min(_granted, NextGrant);
        Admit();
    }

    private void Admit()
    {
        while (_sending.Count < Turns && _waiting is [var next, ..])
        {
            _waiting.RemoveAt(0);
            _sending.Add(next);
            next.Notify();
        }

        if (_prober is null && _waiting is [var first, ..])
        {
            _prober = first;
            first.Notify();
        }
    }

    /// <summary>Identifies a link.</summary>
    /// <param name="notify">Called when <see cref="StateOf"/> has changed. It runs under a lock, so it must only post a message.</param>
    public sealed class Ticket(Action notify)
    {
        public void Notify() => notify();
    }
}
