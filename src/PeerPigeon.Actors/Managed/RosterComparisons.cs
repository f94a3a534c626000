using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Managed;

/// <summary>Waits until this peer has the statements of some member other than the admins that it is about to revoke.</summary>
/// <remarks>It polls through the mesh. Every link sends new statements before other frames, so the answer arrives behind them.</remarks>
internal sealed class RosterComparisons(ManagedNetwork network, OverlayView view, Action<RosterProtocol.Signal> send, IActorClock clock)
{
    private const int PollsPerRound = 8;

    private static readonly TimeSpan MinPause = TimeSpan.FromSeconds(1), MaxPause = TimeSpan.FromMinutes(5);

    // The first member to answer may be one whose removal this peer has yet to learn, so the other links get a moment.
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(1);

    private readonly List<Wait> _waits = [];
    private MonotonicTime _startedAt = MonotonicTime.Start;
    private int _round;

    /// <param name="timeout">Null for none.</param>
    /// <param name="then">Gets false after the timeout.</param>
    public void Begin(IReadOnlyCollection<PeerId> targets, TimeSpan? timeout, Action<bool> then)
    {
        Wait wait = new([network.Self, .. targets], network.Roster.Revision, then);
        _waits.Add(wait);
        if (timeout is { } limit)
            clock.Once(wait, limit, () => End(wait, hasCompared: false));
        Restart();
    }

    /// <summary>Polls at once, because the roster has changed or a first link has opened.</summary>
    public void Restart()
    {
        _startedAt = clock.Now;
        _round = 0;
        foreach (Wait wait in _waits.FindAll(wait => network.Roster.Members.All(member => wait.Excluded.Contains(member.Id))))
            End(wait, hasCompared: true);
        Poll();
    }

    public void OnSeen(PeerId from, RosterMessage.Seen seen)
    {
        foreach (Wait wait in _waits.FindAll(wait => seen.Revision >= wait.Revision && !wait.Excluded.Contains(from) && !wait.IsAnswered))
        {
            wait.IsAnswered = true;
            clock.Once(wait, SettleTime, () => End(wait, hasCompared: true));
        }
    }

    public void Stop() => Array.ForEach([.. _waits], wait => End(wait, hasCompared: false));

    private void Poll()
    {
        if (_waits.TrueForAll(wait => wait.IsAnswered))
            return;
        clock.Once(this, TimeSpan.FromTicks(Math.Clamp((clock.Now - _startedAt).Ticks / 20, MinPause.Ticks, MaxPause.Ticks)), Poll);
        NetworkName home = view.Status.OriginalNetworkName;
        HashSet<PeerIdentity> linked = [.. view.LinksOf(home).Entries.Keys];
        if (linked.Count == 0)
            return;
        HashSet<PeerIdentity> present = [.. view.MembersOf(home)?.Members.Select(member => member.Id) ?? []];

        // A leaf knows few of the members that are present, so every other round continues through the whole roster.
        PeerId[] candidates = [.. network.Roster.Members.Select(member => member.Id).Where(id => _waits.Exists(wait => !wait.Excluded.Contains(id)))
            .OrderBy(id => (!linked.Contains(id), !present.Contains(id), id))];
        int first = _round % 2 == 0 || candidates.Length == 0 ? 0 : (_round + 1) / 2 * PollsPerRound % candidates.Length;
        RosterMessage.Poll poll = network.CreatePoll();
        foreach (PeerId member in candidates.Skip(first).Take(PollsPerRound).Where(id => _round > 0 || linked.Contains(id) || present.Contains(id)))
            send(new RosterProtocol.Signal(member, poll, ThroughMesh: true) { NeedsSearch = _round % 2 == 1 });
        _round++;
    }

    private void End(Wait wait, bool hasCompared)
    {
        clock.Cancel(wait);
        if (_waits.Remove(wait))
            wait.Then(hasCompared);
    }

    private sealed class Wait(HashSet<PeerIdentity> excluded, int revision, Action<bool> then)
    {
        public HashSet<PeerIdentity> Excluded => excluded;

        public int Revision => revision;

        public Action<bool> Then => then;

        public bool IsAnswered { get; set; }
    }
}
