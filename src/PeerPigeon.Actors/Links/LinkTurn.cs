using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Links;

/// <summary>One link's side of the <see cref="SendScheduler"/>: asks for turns, ends them, and probes the line.</summary>
/// <remarks>A turn ends when its data has been delivered, so that the next link does not add to it.</remarks>
internal sealed class LinkTurn
{
    // Above the nonces of LinkProbes, and below those of RoundTripMeter.
    private const long FirstNonce = 1L << 38, BaseNonces = 1L << 37;

    // A probe finds the line clear if it takes not much longer than the link's shortest round trip. Until that is known, it must be short.
    private static readonly TimeSpan ClearRoundTrip = TimeSpan.FromMilliseconds(250), ClearQueueDelay = TimeSpan.FromMilliseconds(100);

    // Two WebRTC links keep the queue of a slow line below those limits, so it would pass for clear. ICE has measured their shortest round trip.
    private static readonly TimeSpan ClearWebRtcQueueDelay = TimeSpan.FromMilliseconds(50);

    // The round trip of a geostationary satellite. A longer one was measured on a busy line.
    private static readonly TimeSpan MaxBaseRoundTrip = TimeSpan.FromMilliseconds(700);

    // The path of a link can change while it has no bulk data.
    private static readonly TimeSpan BaseLifetime = TimeSpan.FromMinutes(1);

    // A dead or stalled link must not keep the others waiting.
    private static readonly TimeSpan MaxDeliveryTime = TimeSpan.FromSeconds(4);

    private readonly SendScheduler _scheduler;
    private readonly SendScheduler.Ticket _ticket;
    private readonly IActorClock _clock;
    private readonly Action<LinkControl.Ping> _ping;
    private readonly Action _onStarted;
    private State _state;
    private MonotonicTime _startedAt = MonotonicTime.Start, _writtenAt = MonotonicTime.Start;
    private MonotonicTime? _probedAt, _measuredAt;
    private TimeSpan? _baseRoundTrip;
    private long _writtenUpTo, _nonce = FirstNonce, _baseNonce;

    /// <param name="clock">The clock of the link's actor.</param>
    /// <param name="ping">Sends a ping, if the peer answers them.</param>
    /// <param name="onStarted">Called when a turn starts after a wait.</param>
    public LinkTurn(SendScheduler scheduler, IActorClock clock, Action<LinkControl.Ping> ping, Action onStarted)
    {
        _scheduler = scheduler;
        _clock = clock;
        _ping = ping;
        _onStarted = onStarted;
        _ticket = new(() => clock.Next(OnNotified));
    }

    private enum State
    {
        Idle,
        Waiting,
        Sending,
        Delivering,
    }

    /// <summary>Whether the link has a turn, and must therefore call <see cref="Update"/> regularly.</summary>
    public bool IsHeld => _state is State.Sending or State.Delivering;

    private TimeSpan ProbeLimit => _baseRoundTrip + ClearQueueDelay ?? ClearRoundTrip;

    /// <summary>Whether the link may send bulk data now. Otherwise it is queued for a turn, or must first end its present one.</summary>
    public bool TryUse()
    {
        if (_state != State.Idle)
            return _state == State.Sending;
        MonotonicTime now = _clock.Now;
        if (now - _startedAt > BaseLifetime)
        {
            _measuredAt = null;
            _baseRoundTrip = null;
        }

        _state = _scheduler.Enter(_ticket, now) ? State.Sending : State.Waiting;
        _startedAt = now;
        if (_state == State.Waiting && _measuredAt is null)
        {
            _measuredAt = now;
            _baseNonce++;
            _ping(new LinkControl.Ping(FirstNonce + BaseNonces + _baseNonce));
        }

        return _state == State.Sending;
    }

    public void OnWritten(ILink link, int bytes)
    {
        _writtenUpTo = link.BytesOut;
        _writtenAt = _clock.Now;
        _scheduler.OnSent(bytes, _writtenAt);
    }

    /// <summary>Ends the turn if it is over or unused.</summary>
    public void Update(ILink link, bool hasBulk)
    {
        if (!IsHeld)
            return;
        MonotonicTime now = _clock.Now;
        if (_state == State.Sending && _scheduler.IsOver(_ticket, now - _startedAt, now))
            _state = State.Delivering;
        if (_state == State.Sending && hasBulk)
            return;

        bool isDelivered = link.BytesOut - link.PendingBytes >= _writtenUpTo;
        if (isDelivered || now - _writtenAt >= MaxDeliveryTime)
            End();
    }

    public void OnPong(LinkControl.Pong pong, ILink? link)
    {
        MonotonicTime now = _clock.Now;
        if (pong.Nonce == FirstNonce + BaseNonces + _baseNonce && _measuredAt is { } measuredAt)
            _baseRoundTrip = TimeSpan.FromTicks(Math.Clamp((now - measuredAt - _scheduler.QueueDelay).Ticks, 0, MaxBaseRoundTrip.Ticks));
        if (pong.Nonce != _nonce || now - _probedAt is not { } roundTrip)
            return;
        if (_baseRoundTrip is { } shortest)
        {
            TimeSpan baseRoundTrip = roundTrip < shortest ? roundTrip : shortest;
            _baseRoundTrip = baseRoundTrip;
            _scheduler.QueueDelay = roundTrip - baseRoundTrip;
        }

        if (link is IRoamingLink roaming && roundTrip > link.RoundTrip - roaming.QueueDelay + ClearWebRtcQueueDelay)
            _scheduler.OnQueueSeen();
        else if (roundTrip <= ProbeLimit)
            Report(isClear: true);
    }

    public void End()
    {
        if (_state != State.Idle)
            _scheduler.Leave(_ticket);
        _state = State.Idle;
        _writtenUpTo = 0;
        StopProbe();
    }

    private void OnNotified()
    {
        if (_state == State.Idle)
            return;
        (bool hasTurn, bool mustProbe) = _scheduler.StateOf(_ticket);

        // A probe stays valid when the link's turn starts, because it is ahead of the data. A distant link could not complete one otherwise.
        if (mustProbe && _probedAt is null)
        {
            _probedAt = _clock.Now;
            _clock.Once(this, ProbeLimit + ClearRoundTrip, () => Report(isClear: false));
            _ping(new LinkControl.Ping(++_nonce));
        }

        if (hasTurn && _state == State.Waiting)
        {
            _state = State.Sending;
            _startedAt = _clock.Now;
            _onStarted();
        }
    }

    private void Report(bool isClear)
    {
        StopProbe();
        _scheduler.OnProbed(_ticket, isClear);
    }

    private void StopProbe()
    {
        if (_probedAt is not null)
            _clock.Cancel(this);
        _probedAt = null;
    }
}
