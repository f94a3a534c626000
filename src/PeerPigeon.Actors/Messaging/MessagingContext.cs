using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>The settings, clock, log and counters of messaging. It is thread-safe, because endpoints use it outside the actor.</summary>
internal sealed class MessagingContext(MeshContext mesh, IMeshClock clock, IScheduler scheduler, ILoggingAdapter log)
{
    private readonly Lock _gate = new();
    private readonly RateLimit _warnings = new(perSecond: 0.1, burst: 4), _streamWarnings = new(perSecond: 1, burst: 20);

    public MeshContext Mesh => mesh;

    public MessagingSettings Settings => mesh.Settings.Messaging;

    public ILoggingAdapter Log => log;

    public MonotonicTime Now => clock.Now;

    public DateTimeOffset UtcNow => clock.UtcNow;

    public DateTimeOffset ToUtc(MonotonicTime time) => UtcNow - (Now - time);

    public Task DelayAsync(TimeSpan delay, CancellationToken stop) => scheduler.DelayAsync(delay, stop);

    /// <summary>Whether a buffer holds more than its limit, or than the memory of a room allows at present.</summary>
    public bool Exceeds(long bytes, long limit) => bytes > limit || mesh.Ports.Memory?.MustShrink(bytes) == true;

    public void Count(MessagingEvent what, long count = 1) => mesh.Counters.Messaging.Add(what, count);

    /// <summary>Counts messages that a local subscription skipped, and logs them at a limited rate.</summary>
    public void ReportMissed(string pattern, long count, string reason)
    {
        Count(MessagingEvent.Missed, count);
        if (MayWarn())
            MeshLog.SubscriptionSkipped.To(log, pattern, reason);
    }

    /// <summary>Counts publications that this peer gave up sending, and logs them at a limited rate.</summary>
    public void ReportDropped(string member, long count, string reason)
    {
        Count(MessagingEvent.Dropped, count);
        if (count > 0 && MayWarn())
            MeshLog.PublicationsDropped.To(log, member, reason);
    }

    /// <summary>Like <see cref="ReportDropped"/>, for a total. It is always logged, because the process may be about to end.</summary>
    public void ReportLost(string member, long count, string reason)
    {
        Count(MessagingEvent.Dropped, count);
        MeshLog.PublicationsDropped.To(log, member, reason);
    }

    /// <summary>Logs a byte stream that was refused or has failed, at a limited rate.</summary>
    public void ReportStream(string service, string member, string reason)
    {
        lock (_gate)
        {
            if (!_streamWarnings.TryTake(clock.Now))
                return;
        }

        MeshLog.ConnectionFailed.To(log, Labels.Escape(service, Topics.MaxBytes), member, reason);
    }

    private bool MayWarn()
    {
        lock (_gate)
            return _warnings.TryTake(clock.Now);
    }
}
