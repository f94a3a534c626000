using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>
/// Resolves conflicts between sockets that use the same peer id. New sockets wait while the current session is pinged. A socket that proves the id's
/// key wins. Without a proof, a responsive session keeps the id and an unresponsive one is replaced. A socket that the client has closed is ignored
/// even before its end is reported; otherwise a client that reconnects repeatedly would lose to its own closed sockets.
/// </summary>
/// <param name="settings">Limits how many sockets may wait, and for how long.</param>
/// <param name="schedule">Schedules a call of <see cref="OnDue"/>, replacing an earlier one for the same id.</param>
internal sealed class IdConflicts(HubSettings settings, Func<long> nextNumber, Action<IdConflicts.Due, TimeSpan> schedule)
{
    private readonly Dictionary<PeerId, Conflict> _conflicts = [];
    private int _held;

    /// <summary>The timeout of a conflict has expired.</summary>
    /// <param name="Number">Distinguishes the conflict from an earlier one for the same id.</param>
    public sealed record Due(PeerId Peer, long Number);

    /// <summary>The outcome of a conflict.</summary>
    /// <param name="Winner">The session that takes over the id; null if none does.</param>
    /// <param name="Losers">The other waiting sessions, in order of arrival.</param>
    public sealed record Result(PeerId Peer, HubSession? Winner, ImmutableArray<HubSession> Losers);

    private sealed class Conflict(long number, HubSession current)
    {
        public long Number { get; } = number;

        public HubSession Current { get; } = current;

        /// <summary>The waiting sessions, in order of arrival.</summary>
        public List<HubSession> Held { get; } = [];

        /// <summary>The current session answered the ping, so only a key proof can take over the id.</summary>
        public bool IsResponsive { get; set; }
    }

    public bool HasConflict(PeerId peer) => _conflicts.ContainsKey(peer);

    /// <summary>Makes a new session wait for the id of the current one.</summary>
    /// <returns>False when too many wait already.</returns>
    public bool TryHold(HubSession newcomer, HubSession current)
    {
        Conflict conflict = _conflicts.GetValueOrDefault(current.Peer) ?? new Conflict(nextNumber(), current);
        RemoveDisconnected(conflict);
        if (_held >= settings.Limits.HeldConnections || conflict.Held.Count >= settings.Limits.HeldPerId)
            return false;
        _held++;
        conflict.Held.Add(newcomer);
        if (_conflicts.TryAdd(current.Peer, conflict))
            schedule(new Due(current.Peer, conflict.Number), settings.TakeOverWait);
        return true;
    }

    /// <summary>A session has answered the ping. Sessions that wait for its id have <c>proof-wait</c> left to send a proof.</summary>
    public void OnResponded(HubSession session)
    {
        if (!_conflicts.TryGetValue(session.Peer, out Conflict? conflict) || conflict.Current != session)
            return;
        conflict.IsResponsive = true;
        schedule(new Due(session.Peer, conflict.Number), settings.ProofWait);
    }

    /// <summary>A session has proved that it holds the key of its id.</summary>
    /// <returns>Null when it does not wait for the id any more.</returns>
    public Result? OnProved(HubSession session) =>
        _conflicts.TryGetValue(session.Peer, out Conflict? conflict) && conflict.Held.Contains(session) ? End(conflict, session) : null;

    /// <summary>Resolves a conflict whose timeout has expired.</summary>
    /// <returns>Null if the conflict was already resolved.</returns>
    public Result? OnDue(Due due) =>
        _conflicts.TryGetValue(due.Peer, out Conflict? conflict) && conflict.Number == due.Number
            ? End(conflict, conflict.IsResponsive && !conflict.Current.IsClientClosed ? null : FirstWaiting(conflict))
            : null;

    /// <summary>A session has ended. If it was the current one, the first waiting session takes over the id.</summary>
    /// <returns>Null if this resolves no conflict.</returns>
    public Result? OnEnded(HubSession session)
    {
        if (!_conflicts.TryGetValue(session.Peer, out Conflict? conflict))
            return null;
        if (conflict.Current == session)
            return End(conflict, FirstWaiting(conflict));
        if (!conflict.Held.Remove(session))
            return null;
        _held--;
        return conflict.Held.Count == 0 ? End(conflict, winner: null) : null;
    }

    private static HubSession? FirstWaiting(Conflict conflict) => conflict.Held.Find(session => !session.IsClientClosed);

    private void RemoveDisconnected(Conflict conflict) => _held -= conflict.Held.RemoveAll(session => session.IsClientClosed);

    private Result End(Conflict conflict, HubSession? winner)
    {
        RemoveDisconnected(conflict);
        _conflicts.Remove(conflict.Current.Peer);
        _held -= conflict.Held.Count;
        return new Result(conflict.Current.Peer, winner, [.. conflict.Held.Where(session => session != winner)]);
    }
}
