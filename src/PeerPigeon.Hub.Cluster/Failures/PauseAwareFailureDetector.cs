using Akka.Configuration;
using Akka.Event;
using Akka.Remote;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Akka.NET's phi accrual failure detector, except that local delays do not count against the monitored process. Thread-safe.</summary>
/// <remarks>
/// A process that is paused or overloaded sends its heartbeats late and reads the replies late. By the clock, all others have then failed, and the
/// split-brain resolver shuts it down as a minority. Akka.Cluster queries the detector once a second, so a longer gap between two queries is a local
/// delay, and counts as one heartbeat interval.
/// <para>
/// The other process may be the slow one: after a failover, its heartbeats wait behind thousands of buffered messages. So for a grace period, silence
/// is only a <see cref="Suspicion"/> until <see cref="SlowMemberActor"/> confirms it. Users name this type in HOCON.
/// </para>
/// </remarks>
internal sealed class PauseAwareFailureDetector : PhiAccrualFailureDetector
{
    private const long ProbeEveryMs = 10_000;

    private readonly Lock _gate = new();
    private readonly Clock _clock;
    private readonly long _intervalMs;
    private readonly long _toleratedMs;
    private readonly long _graceMs;
    private readonly Action<Suspicion> _investigate;
    private Suspicion? _suspicion;
    private long _suspectedAtMs;
    private long _countedUntil;
    private long _silentMs;

    /// <summary>Called by Akka.NET.</summary>
    public PauseAwareFailureDetector(Config config, EventStream events) : base(config, events)
    {
        _clock = DefaultClock;
        _investigate = events.Publish;
        (_intervalMs, _toleratedMs, _graceMs) = TimesOf(config);
    }

    internal PauseAwareFailureDetector(Config config, Clock clock, Action<Suspicion> investigate) : base(
        config.GetDouble("threshold"), config.GetInt("max-sample-size"), config.GetTimeSpan("min-std-deviation"),
        config.GetTimeSpan("acceptable-heartbeat-pause"), config.GetTimeSpan("heartbeat-interval"), clock)
    {
        _clock = clock;
        _investigate = investigate;
        (_intervalMs, _toleratedMs, _graceMs) = TimesOf(config);
    }

    /// <inheritdoc />
    public override bool IsAvailable
    {
        get
        {
            lock (_gate)
            {
                long now = _clock();
                _silentMs += Math.Min(now - _countedUntil, _intervalMs);
                _countedUntil = now;
                return _silentMs <= _toleratedMs || base.IsAvailable || MayBeSlow();
            }
        }
    }

    /// <inheritdoc />
    public override void HeartBeat()
    {
        lock (_gate)
        {
            _countedUntil = _clock();
            _silentMs = 0;
            _suspicion = null;
            base.HeartBeat();
        }
    }

    // Phi never reaches its threshold within the tolerated time, so that time delays nothing in a process that runs on schedule.
    private static (long Interval, long Tolerated, long Grace) TimesOf(Config config)
    {
        return (Read("heartbeat-interval"), Read("heartbeat-interval") + Read("acceptable-heartbeat-pause"), Read("slow-process-grace"));

        long Read(string key) => (long)config.GetTimeSpan(key, TimeSpan.Zero).TotalMilliseconds;
    }

    private bool MayBeSlow()
    {
        if (_silentMs > _graceMs || _suspicion is { IsConfirmed: true })
            return false;
        if (_suspicion is null || _silentMs - _suspectedAtMs >= ProbeEveryMs)
        {
            _suspicion = new(Address);
            _suspectedAtMs = _silentMs;
            _investigate(_suspicion);
        }

        return true;
    }

    /// <summary>A request to check whether the process at an address is lost.</summary>
    internal sealed class Suspicion(string process) : Akka.Actor.INoSerializationVerificationNeeded
    {
        public volatile bool IsConfirmed;

        public string Process => process;
    }
}
