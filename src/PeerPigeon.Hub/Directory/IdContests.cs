using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>
/// Sockets that came with an id in use. They wait while the present session is asked for a sign of life. Whoever shows the id's key gets the
/// id. Without a proof, a present session that lives keeps it, and a dead one is replaced. Who has hung up neither waits nor keeps an id, even
/// before its end is reported: else a client that comes again and again would be refused in favour of its own closed sockets.
/// </summary>
/// <param name="settings">How many may wait, and for how long.</param>
/// <param name="nextNumber">Numbers the contests.</param>
/// <param name="wakeAfter">Has <see cref="OnDue"/> called then, in place of an earlier call for the same id.</param>
internal sealed class IdContests(HubSettings settings, Func<long> nextNumber, Action<IdContests.Due, TimeSpan> wakeAfter)
{
    private readonly Dictionary<PeerId, Contest> _contests = [];
    private int _held;

    /// <summary>The time of a contest is over.</summary>
    /// <param name="Peer">The id.</param>
    /// <param name="Number">Tells the contest from an earlier one for the same id.</param>
    public sealed record Due(PeerId Peer, long Number);

    /// <summary>How a contest ended.</summary>
    /// <param name="Peer">The id.</param>
    /// <param name="Heir">Who gets the id; null when it stays with whom it was.</param>
    /// <param name="Losers">Who waited in vain, first come first.</param>
    public sealed record Result(PeerId Peer, HubSession? Heir, ImmutableArray<HubSession> Losers);

    private sealed class Contest(long number, HubSession present)
    {
        public long Number { get; } = number;

        public HubSession Present { get; } = present;

        /// <summary>Who waits, first come first.</summary>
        public List<HubSession> Held { get; } = [];

        /// <summary>The present session lives: only a proof can still take the id over.</summary>
        public bool ShowedLife { get; set; }
    }

    public bool IsContested(PeerId peer) => _contests.ContainsKey(peer);

    /// <summary>Lets a newcomer wait for the id of the present session.</summary>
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

    /// <summary>A session has answered the ping. Who waits for its id has some time left for a proof.</summary>
    public void OnShowedLife(HubSession session)
    {
        if (!_contests.TryGetValue(session.Peer, out Contest? contest) || contest.Present != session)
            return;
        contest.ShowedLife = true;
        wakeAfter(new Due(session.Peer, contest.Number), settings.ProofWait);
    }

    /// <summary>A session has shown the key of its id.</summary>
    /// <returns>Null when it does not wait for the id any more.</returns>
    public Result? OnProved(HubSession session) =>
        _contests.TryGetValue(session.Peer, out Contest? contest) && contest.Held.Contains(session) ? End(contest, session) : null;

    /// <summary>The time of a contest is over.</summary>
    /// <returns>Null when the contest has ended before.</returns>
    public Result? OnDue(Due due) =>
        _contests.TryGetValue(due.Peer, out Contest? contest) && contest.Number == due.Number
            ? End(contest, contest.ShowedLife && !contest.Present.HasHungUp ? null : FirstThatWaits(contest))
            : null;

    /// <summary>A session has gone: the present one, whose id the first that waits inherits, or one that waited.</summary>
    /// <returns>Null when no contest ended with it.</returns>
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
