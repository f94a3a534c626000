using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Waits until other members have this peer's waiting messages on their disks.</summary>
/// <remarks>Work has no copies, so it must have finished.</remarks>
internal sealed class CopyWaits
{
    private readonly QueueContext _context;
    private readonly Forwarder _forwarder;
    private readonly OutgoingTable _table;
    private readonly WorkLog _log;
    private readonly List<Wait> _waits = [];
    private bool _isScheduled;

    public CopyWaits(QueueContext context, Forwarder forwarder, OutgoingTable table, WorkLog log)
    {
        _context = context;
        _forwarder = forwarder;
        _table = table;
        _log = log;
        forwarder.Progressed += Review;
        log.Finished += _ => Review();
        context.Members.Changed += () => _waits.ForEach(Deposit);
    }

    private int Scheduled => _table.Addressees.Values.Sum(queue => queue.Counts.Scheduled) + _log.Consumers.All.Sum(one => one.Counts.Scheduled);

    /// <summary>The newest due job of each consumer, except the open parts of events.</summary>
    private IEnumerable<(Consumer Consumer, JobPosition Last)> NewestJobs =>
        _log.Consumers.All.Where(one => one.Unfinished.Count > 0 && one.To != To.Subscribers).Select(one => (one, one.Unfinished.Last!.Value));

    /// <summary>Calls back with null when the copies exist, or with the error.</summary>
    public void Begin(int members, TimeSpan within, Action<MeshProtocol.Refused?> then)
    {
        if (Scheduled is > 0 and var scheduled)
        {
            then(new MeshProtocol.Refused(
                MeshErrors.NotAcknowledged,
                $"{Plural.Of(scheduled, "durable message is", "durable messages are")} scheduled, and only this peer has a message until it is due; "
                + "wait for that, or cancel them. The messages are kept"));
            return;
        }

        Wait wait = new(members, [.. _forwarder.OwnMessages.Select(flow => (flow.Key, flow.Last))], [.. NewestJobs], then)
        {
            AwaitsSelection = _log.OpenEvents > 0,
        };
        if (wait.Flows.Count == 0 && wait.Work.Count == 0 && !wait.AwaitsSelection)
        {
            then(null);
            return;
        }

        _waits.Add(wait);
        wait.Flows.ForEach(flow => _forwarder.FindFlow(flow.Key)?.RecheckExpiredCopies(flow.Last));
        Deposit(wait);
        _context.Clock.Once(wait, within, () => End(wait, TimedOut(wait, within)));
        Review();
    }

    public void Review()
    {
        if (_isScheduled || _waits.Count == 0)
            return;
        _isScheduled = true;
        _context.Clock.Next(() =>
        {
            _isScheduled = false;
            if (_log.OpenEvents == 0 && _waits.Exists(wait => wait.AwaitsSelection))
                _context.Journal.AfterCommit(IncludeSelected);
            foreach (Wait wait in _waits.ToArray().Where(IsComplete))
                End(wait, refused: null);
        });
    }

    public void End(MeshProtocol.Refused refused) => Array.ForEach([.. _waits], wait => End(wait, refused));

    // The parts for subscribers that were selected after the call began enter the backlog with their commit.
    private void IncludeSelected()
    {
        foreach (Wait wait in _waits.Where(wait => wait.AwaitsSelection))
        {
            wait.Work.AddRange(NewestJobs.Where(work => work.Consumer.To.IsForSubscribers));
            wait.AwaitsSelection = false;
        }

        Review();
    }

    private bool IsComplete(Wait wait) =>
        WaitingWork(wait) is null && wait.Flows.TrueForAll(flow => CopiesOf(flow.Key, flow.Last) >= wait.Members);

    private static To? WaitingWork(Wait wait) => wait.AwaitsSelection
        ? To.Subscribers
        : wait.Work.Where(work => work.Consumer.Unfinished.First is { } first && !(work.Last < first))
            .Select(work => (To?)work.Consumer.To).FirstOrDefault();

    private void Deposit(Wait wait) => wait.Flows.ForEach(flow => _forwarder.FindFlow(flow.Key)?.DepositAll());

    // Finished messages need no copies.
    private int CopiesOf(FlowKey key, QueueItem last) =>
        _forwarder.FindFlow(key) is { } flow && !flow.StartsAfter(last) ? flow.CopiesUpTo(last) : int.MaxValue;

    private MeshProtocol.Refused? TimedOut(Wait wait, TimeSpan within)
    {
        if (IsComplete(wait))
            return null;
        if (WaitingWork(wait) is { } queue)
        {
            return new(
                MeshErrors.NotAcknowledged,
                $"work for '{queue.Label}' is still waiting after {within.TotalSeconds:0.###} s, and only this peer has it, because work has no "
                + "custodians; wait until a worker has handled it, or enqueue to a name. The messages are kept");
        }

        (FlowKey key, QueueItem last) = wait.Flows.MinBy(flow => CopiesOf(flow.Key, flow.Last));
        string cause = _forwarder.FindFlow(key)?.HasExpiredCopies(last) == true
            ? "a custodian's copies count as expired, because its clock is ahead or they were enqueued with a clock that was behind; correct the "
                + "clock, and keep this peer running until they are delivered"
            : $"only the addressee and up to {QueueMembers.Custodians} custodians can confirm, which need a state directory and room, "
                + "and are not leaves";
        return new(
            MeshErrors.NotAcknowledged,
            $"{CopiesOf(key, last)} of {wait.Members} other members confirmed storing the durable messages for {_context.View.LabelOf(key.To)} "
            + $"within {within.TotalSeconds:0.###} s; {cause}. The messages are kept");
    }

    private void End(Wait wait, MeshProtocol.Refused? refused)
    {
        _context.Clock.Cancel(wait);
        if (_waits.Remove(wait))
            wait.Then(refused);
    }

    private sealed class Wait(
        int members, List<(FlowKey Key, QueueItem Last)> flows, List<(Consumer Consumer, JobPosition Last)> work,
        Action<MeshProtocol.Refused?> then)
    {
        public int Members => members;

        public List<(FlowKey Key, QueueItem Last)> Flows => flows;

        public List<(Consumer Consumer, JobPosition Last)> Work => work;

        /// <summary>Whether some events were open when it began, so that their parts are not among its work yet.</summary>
        public bool AwaitsSelection { get; set; }

        public Action<MeshProtocol.Refused?> Then => then;
    }
}
