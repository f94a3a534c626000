using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Actors.Common;

/// <summary>
/// The shutdown state of one mesh, which decides how long its calls may wait. A call keeps its own deadline until the mesh has ended, unless it
/// would hold up the stopping host without getting anywhere (<see cref="CallLimits"/>).
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The timers end by themselves within seconds.")]
internal sealed class MeshShutdown
{
    private const string EndMessage = "the mesh has ended: it was closed, or its host has stopped, or is stopping";

    private readonly CancellationTokenSource _begun = new(), _subscriptions = new(), _ended = new();
    private TimeProvider _time = TimeProvider.System;
    private Func<bool> _isAlone = static () => false;
    private volatile bool _isDrained;

    /// <summary>Whether the host has begun to stop, or the mesh has ended.</summary>
    public bool HasBegun => _begun.IsCancellationRequested || _ended.IsCancellationRequested;

    /// <summary>
    /// Ends a subscription loop, which the host may be waiting for. Read it once for each loop: a loop that starts late in the shutdown gets a few
    /// seconds of its own.
    /// </summary>
    public CancellationToken Answers =>
        _subscriptions.IsCancellationRequested && !_ended.IsCancellationRequested ? CreateLateToken() : _subscriptions.Token;

    /// <summary>Cancelled when the mesh has ended.</summary>
    public CancellationToken Ended => _ended.Token;

    /// <summary>Completes when the transport that runs over this mesh has sent its last message. The mesh leaves after that.</summary>
    public Func<Task> WaitForTransport { get; set; } = static () => Task.CompletedTask;

    /// <summary>The exception for a call that was still unanswered when the mesh shut down.</summary>
    public static MeshException HasEnded() => new(MeshErrors.NotConnected, EndMessage);

    /// <summary>Whether an exception is that of <see cref="HasEnded"/>, which may have crossed an actor as a code and a message.</summary>
    public static bool IsEnd(MeshException error) => error is { Code: MeshErrors.NotConnected, Message: EndMessage };

    /// <summary>The host has begun to stop.</summary>
    /// <param name="isAlone">Whether no link is open, so no message could be sent.</param>
    /// <param name="time">The clock of the <see cref="CallLimits"/>.</param>
    public void Begin(Func<bool> isAlone, TimeProvider time)
    {
        _isAlone = isAlone;
        _time = time;
        _begun.Cancel();
    }

    /// <summary>The running request handlers have finished, so none of them depends on an open-ended wait.</summary>
    public void OnDrained()
    {
        _isDrained = true;
        CancelAfter(_subscriptions, CallLimits.GracePeriod);
    }

    /// <summary>The mesh has ended.</summary>
    public void End()
    {
        _ended.Cancel();
        _subscriptions.Cancel();
    }

    /// <summary>Creates the cancellation scope of a call, which combines the caller's token with shutdown.</summary>
    /// <param name="limits">Null for a call that ends only with the mesh.</param>
    public CallScope CreateScope(CallLimits? limits, CancellationToken cancellationToken)
    {
        if (limits is null && !cancellationToken.CanBeCanceled)
            return new(source: null, watchdog: null, Ended);
        var source = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, Ended);
        return new(source, limits is null ? null : new Watchdog(this, limits, source), source.Token);
    }

    private CancellationToken CreateLateToken()
    {
        var late = CancellationTokenSource.CreateLinkedTokenSource(Ended);
        CancelAfter(late, CallLimits.StallTimeout);
        return late.Token;
    }

    private void CancelAfter(CancellationTokenSource source, TimeSpan delay) =>
        new CancellationTokenSource(delay, _time).Token.UnsafeRegister(static source => ((CancellationTokenSource)source!).Cancel(), source);

    /// <summary>The cancellation scope of one call. Dispose it when the call completes.</summary>
    internal readonly struct CallScope(CancellationTokenSource? source, IDisposable? watchdog, CancellationToken token) : IDisposable
    {
        public CancellationToken Token => token;

        public void Dispose()
        {
            watchdog?.Dispose();
            source?.Dispose();
        }
    }

    /// <summary>Cancels one call when it exceeds its limits. It has no timer until the host begins to stop.</summary>
    private sealed class Watchdog : IDisposable
    {
        private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100), Never = Timeout.InfiniteTimeSpan;

        private readonly MeshShutdown _shutdown;
        private readonly CallLimits _limits;
        private readonly CancellationTokenSource _call;
        private readonly CancellationTokenRegistration _starting;
        private ITimer? _timer;
        private long _linkedAt, _advancedAt;

        public Watchdog(MeshShutdown shutdown, CallLimits limits, CancellationTokenSource call)
        {
            _shutdown = shutdown;
            _limits = limits;
            _call = call;
            _starting = shutdown._begun.Token.UnsafeRegister(static watchdog => ((Watchdog)watchdog!).Start(), this);
        }

        public void Dispose()
        {
            _starting.Dispose();      // waits for a concurrent Start
            _timer?.Dispose();
        }

        private void Start()
        {
            _advancedAt = _shutdown._time.GetTimestamp();
            _linkedAt = _advancedAt;
            _timer = _shutdown._time.CreateTimer(static watchdog => ((Watchdog)watchdog!).Check(), this, Never, Never);
            _timer.Change(TimeSpan.Zero, Never);
        }

        private void Check()
        {
            TimeProvider time = _shutdown._time;
            long now = time.GetTimestamp();
            bool isAlone = _shutdown._isAlone();
            if (!isAlone)
                _linkedAt = now;
            if (_limits.HasAdvanced?.Invoke() == true || !_shutdown._isDrained)
                _advancedAt = now;
            if ((isAlone && time.GetElapsedTime(_linkedAt, now) >= _limits.WithoutLink)
                || time.GetElapsedTime(_advancedAt, now) >= _limits.WithoutProgress)
                Cancel();
            else
                _timer!.Change(Interval, Never);
        }

        private void Cancel()
        {
            try
            {
                _call.Cancel();
            }
            catch (ObjectDisposedException)
            {
                // The call completed during this check.
            }
        }
    }
}
