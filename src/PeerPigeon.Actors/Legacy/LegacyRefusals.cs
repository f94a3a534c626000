using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Legacy;

/// <summary>Logs the values that cannot be taken from a legacy peer, or given to one. Its protocol has no way to tell it.</summary>
internal sealed class LegacyRefusals(IActorClock clock, ILoggingAdapter log)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly Dictionary<string, MonotonicTime> _quietUntil = new(StringComparer.Ordinal);

    /// <param name="cause">Identifies the kind of refusal, each of which is logged at most once a minute.</param>
    /// <param name="reason">The cause and its remedy.</param>
    public void Report(DhtKey key, string cause, string reason)
    {
        if (_quietUntil.TryGetValue(cause, out MonotonicTime until) && clock.Now < until)
            return;
        _quietUntil[cause] = clock.Now + Interval;
        MeshLog.LegacyValueRefused.To(log, key.Name, reason);
    }
}
