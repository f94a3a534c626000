using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>
/// Resolves conflicts between sockets that use the same peer id. New sockets wait while the current session is pinged. A socket that proves the id's
/// key wins. Without a proof, a responsive session keeps the id and an unresponsive one is replaced. A socket that the client has closed is ignored
/// even before its end is reported; otherwise a client that reconnects repeatedly would lose to its own closed sockets.
/// </summary>
/// <param name="settings">Limits how many sockets may wait, and for how long.</param>
/// <param name="nextNumber">Numbers the conflicts.</param>
/// <param name="wakeAfter">Schedules a call of <see cref="OnDue"/>, replacing an earlier one for the same id.</param>
internal sealed class IdContests(HubSettings settings, Func<long> nextNumber, Action<IdContests.Due, TimeSpan> wakeAfter)
{
    private readonly Dictionary<PeerId, Contest> _contests = [];
    private int _held;

    /// <summary>The timeout of a conflict has expired.</summary>
    /// <param name="Peer">The id.</param>
    /// <param name="Number">Distinguishes the conflict from an earlier one for the same id.</param>
    public sealed record Due(PeerId Peer, long Number);

    /// <summary>The outcome of a conflict.</summary>
    /// <param name="Peer">The id.</param>
    /// <param name="Heir">The session that takes over the id; null if none does.</param>
    /// <param name="Losers">The other waiting sessions, in order of arrival.</param>
    public sealed record Result(PeerId Peer, HubSession? Heir, ImmutableArray<HubSession> Losers);

    private sealed class Contest(long number, HubSession present)
    {
        public long Number { get; } = number;

        public HubSession Present { get; } = present;

        /// <summary>The waiting sessions, in order of arrival.</summary>
        public List<HubSession> Held { get; } = [];

        /// <summary>The current session answered the ping, so only a key proof can take over the id.</summary>
        public bool ShowedLife { get; set; }
    }

    public bool IsContested(PeerId peer) => _contests.ContainsKey(peer);

    /// <summary>Makes a new session wait for the id of the current one.</summary>
    /// <returns>False when too many wait already.</returns>
    public bool TryHold(HubSession newcomer, HubSession present)
    {
        Contest contest = _contests.GetValueOrDefault(present.Peer) ?? new Contest(nextNumber(), present);
        ForgetHungUp(contest);
        if (_held >= settings.Limits.HeldConnections || contest.Held.Count >= settings.Limits.HeldPerId)
            return false;
        _held++;
        contest.Held.Add(newcomer);
        if (_contests.TryAdd(present.Peer, contest))
            wakeAfter(new Due(present.Peer, contest.Number), settings.TakeOverWait);
        return true;
    }

    /// <summary>A session has answered the ping. Sessions that wait for its id have <c>proof-wait</c> left to send a proof.</summary>
    public void OnShowedLife(HubSession session)
    {
        if (!_contests.TryGetValue(session.Peer, out Contest? contest) || contest.Present != session)
            return;
        contest.ShowedLife = true;
        wakeAfter(new Due(session.Peer, contest.Number), settings.ProofWait);
    }

    /// <summary>A session has proved that it holds the key of its id.</summary>
    /// <returns>Null when it does not wait for the id any more.</returns>
    public Result? OnProved(HubSession session) =>
        _contests.TryGetValue(session.Peer, out Contest? contest) && contest.Held.Contains(session) ? End(contest, session) : null;

    /// <summary>Resolves a conflict whose timeout has expired.</summary>
    /// <returns>Null if the conflict was already resolved.</returns>
    public Result? OnDue(Due due) =>
        _contests.TryGetValue(due.Peer, out Contest? contest) && contest.Number == due.Number
            ? End(contest, contest.ShowedLife && !contest.Present.HasHungUp ? null : FirstThatWaits(contest))
            : null;

    /// <summary>A session has ended. If it was the current one, the first waiting session takes over the id.</summary>
    /// <returns>Null if this resolves no conflict.</returns>
    public Result? OnEnded(HubSession session)
    {
        if (!_contests.TryGetValue(session.Peer, out Contest? contest))
            return null;
        if (contest.Present == session)
            return End(contest, FirstThatWaits(contest));
        if (!contest.Held.Remove(session))
            return null;
        _held--;
        return contest.Held.Count == 0 ? End(contest, heir: null) : null;
    }

    private static HubSession? FirstThatWaits(Contest contest) => contest.Held.Find(session => !session.HasHungUp);

    private void ForgetHungUp(Contest contest) => _held -= contest.Held.RemoveAll(session => session.HasHungUp);

    private Result End(Contest contest, HubSession? heir)
    {
        ForgetHungUp(contest);
        _contests.Remove(contest.Present.Peer);
        _held -= contest.Held.Count;
        return new Result(contest.Present.Peer, heir, [.. contest.Held.Where(session => session != heir)]);
    }
}
