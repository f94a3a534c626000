using System.Collections.Concurrent;

namespace PeerPigeon.Hub;

/// <summary>
/// The sessions whose open request the hub actor has not processed yet. The code that removes a session must accept or refuse it. This ensures that a
/// socket that opens while the hub is stopping is closed and not left hanging.
/// </summary>
internal sealed class PendingSessions
{
    private readonly ConcurrentDictionary<HubSession, long> _waiting = [];
    private long _serial;
    private bool _isClosed;

    /// <summary>Registers a session. The caller then sends it to the hub actor, and then calls <see cref="Missed"/>.</summary>
    public void Add(HubSession session) => _waiting[session] = Interlocked.Increment(ref _serial);

    /// <summary>Removes a session. If this returns true, the caller must accept or refuse it.</summary>
    public bool TryTake(HubSession session) => _waiting.TryRemove(session, out _);

    /// <summary>Records that the hub actor has stopped.</summary>
    /// <returns>The unprocessed sessions in order of arrival, which the caller must refuse.</returns>
    public IReadOnlyList<HubSession> Close()
    {
        Interlocked.Exchange(ref _isClosed, true);
        return [.. _waiting.OrderBy(arrival => arrival.Value).Select(arrival => arrival.Key).Where(TryTake)];
    }

    /// <summary>Whether the hub actor stopped before it processed the session, so that the caller must refuse it.</summary>
    public bool Missed(HubSession session)
    {
        Interlocked.MemoryBarrier();      // either Close sees the session, or this method sees _isClosed
        return Volatile.Read(ref _isClosed) && TryTake(session);
    }
}
