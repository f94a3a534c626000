using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster;

/// <summary>
/// A fast heartbeat failure detector for the other processes, used for id claims. The cluster's own detector is slower because it can lead to downing
/// a process; here only one unresponsive session's id is at stake.
/// </summary>
/// <param name="timeout">How long a process may be silent.</param>
internal sealed class HeartbeatMonitor(TimeSpan timeout)
{
    /// <summary>The heartbeat interval.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    // After this time the cluster has removed a lost process and restarted its entities elsewhere.
    private static readonly TimeSpan Memory = TimeSpan.FromMinutes(1);

    private Dictionary<string, MonotonicTime> _lastReply = new(StringComparer.Ordinal);
    private MonotonicTime _askedAt = MonotonicTime.MinValue;
    private MonotonicTime _lostOneAt = MonotonicTime.MinValue;

    /// <summary>Records that a heartbeat was sent to these processes.</summary>
    public void OnAsked(IEnumerable<ActorSelection> others, MonotonicTime now)
    {
        Dictionary<string, MonotonicTime> known = WasPaused(now) ? [] : _lastReply;
        _lastReply = others.Select(PathOf).ToDictionary(path => path, path => known.GetValueOrDefault(path, now), StringComparer.Ordinal);
        if (!known.Keys.All(_lastReply.ContainsKey))
            _lostOneAt = now;
        _askedAt = now;
    }

    /// <summary>Records a heartbeat reply.</summary>
    public void OnAnswered(IActorRef process, MonotonicTime now)
    {
        string path = PathOf(process);
        if (_lastReply.ContainsKey(path))
            _lastReply[path] = now;
    }

    /// <summary>Whether it has not answered for too long.</summary>
    public bool IsSilent(ActorSelection process, MonotonicTime now) =>
        !WasPaused(now) && _lastReply.TryGetValue(PathOf(process), out MonotonicTime lastReply) && now - lastReply > timeout;

    /// <summary>Whether any process is silent or was lost recently. It may have hosted an id's registry.</summary>
    public bool IsAnyMissing(MonotonicTime now) =>
        !WasPaused(now) && (now - _lostOneAt < Memory || _lastReply.Values.Any(lastReply => now - lastReply > timeout));

    /// <summary>The full path of an actor at another process.</summary>
    public static string PathOf(IActorRef process) => $"{process.Path.Address}{process.Path.ToStringWithoutAddress()}";

    /// <inheritdoc cref="PathOf(IActorRef)"/>
    public static string PathOf(ActorSelection process) => $"{process.Anchor.Path.Address}{process.PathString}";

    // After a pause of this process, replies may still be unread in the mailbox.
    private bool WasPaused(MonotonicTime now) => now - _askedAt > Interval + Interval;
}
