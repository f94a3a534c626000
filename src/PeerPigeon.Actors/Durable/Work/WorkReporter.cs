using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Reports to one sender what has become of its jobs, in sets, and keeps their outcomes until it has confirmed them.</summary>
/// <remarks>An outcome that is not confirmed in time becomes a stored receipt, which custodians can carry.</remarks>
internal sealed class WorkReporter(QueueContext context, Receipts receipts, PeerId sender)
{
    // The reports of a busy, fast receiver wait for more, but not so long that the sender runs out of room.
    private const int MaxGatheredJobs = 128, MaxGatheredBytes = 64 * 1024, MaxUnconfirmed = 8192;
    private static readonly TimeSpan GatherTime = TimeSpan.FromMilliseconds(5), ConfirmationTimeout = TimeSpan.FromSeconds(2);

    private readonly List<ReceivedJob> _changed = [];
    private readonly List<Group> _groups = [];
    private readonly OrderedDictionary<long, Unconfirmed> _unconfirmed = [];
    private long _lastNumber = context.Steady * 1000;      // a sender may still confirm the numbers of the last run
    private int _unconfirmedJobs, _finishedJobs, _arrivedBytes;
    private bool _isFlushNext, _isGathering;

    public QueueSessions.Channel? Channel { get; set; }

    /// <summary>The key for which its receipts are sealed; null while that is unknown.</summary>
    public string? SenderKey { get; set; }

    /// <summary>The number of its jobs that wait or run here.</summary>
    public int Jobs { get; set; }

    public bool IsIdle => Jobs == 0 && _changed.Count == 0 && _unconfirmed.Count == 0;

    /// <summary>Reports the status of a job soon. A later status replaces one that has not left.</summary>
    public void Report(ReceivedJob job, WorkStatus status, Outcome? outcome = null, TimeSpan retryAfter = default)
    {
        if (job.Report is null)
            _changed.Add(job);
        job.Report = new(status, outcome, retryAfter);
        _finishedJobs += status == WorkStatus.Finished ? 1 : 0;
    }

    public void OnArrived(int bytes) => _arrivedBytes += bytes;

    /// <summary>Call it after <see cref="Report"/>.</summary>
    /// <param name="mayWait">Whether further reports will follow within a moment.</param>
    public void FlushSoon(bool mayWait)
    {
        if (_isFlushNext || _changed.Count == 0)
            return;
        if (!mayWait || _finishedJobs >= MaxGatheredJobs || _arrivedBytes >= MaxGatheredBytes)
        {
            _isFlushNext = true;
            context.Clock.Next(Flush);
        }
        else if (!_isGathering)
        {
            _isGathering = true;
            context.Clock.Once(_changed, GatherTime, OnGathered);
        }
    }

    public void OnConfirmed(long number)
    {
        if (_unconfirmed.Remove(number, out Unconfirmed? report))
            _unconfirmedJobs -= report.Receipts.Length;
    }

    /// <summary>Stores the receipts of all unconfirmed outcomes, because this peer is leaving or has lost its session.</summary>
    public void StoreUnconfirmed()
    {
        Flush();
        while (_unconfirmed.Count > 0)
            StoreOldest();
    }

    private void OnGathered()
    {
        _isGathering = false;
        Flush();
    }

    private void Flush()
    {
        _isFlushNext = false;
        _finishedJobs = 0;
        _arrivedBytes = 0;
        foreach (ReceivedJob job in _changed)
        {
            GroupOf(job).Jobs.Add(job);
            job.Report = null;
        }

        _changed.Clear();
        SendGroups();
        context.Packets.Flush();
    }

    private Group GroupOf(ReceivedJob job)
    {
        const int MaxGroups = 8;
        foreach (Group group in _groups)
        {
            if (group.Attempt == job.Attempt && group.Line == job.Line && group.Report == job.Report && group.Jobs.Count < QueuePacket.MaxIds)
                return group;
        }

        if (_groups.Count == MaxGroups)
            SendGroups();
        _groups.Add(new Group(job.Report!.Value, job.Attempt, job.Line));
        return _groups[^1];
    }

    private void SendGroups()
    {
        _groups.ForEach(Send);
        _groups.Clear();
    }

    private void Send(Group group)
    {
        (WorkStatus status, Outcome? known, TimeSpan retryAfter) = group.Report;
        Outcome outcome = (known ?? new(QueueState.Waiting)) with { Attempts = group.Attempt };

        // Without a line, the outcome is from the ledger, and its receipt has been dealt with.
        bool isNew = status == WorkStatus.Finished && group.Line is not null;
        QueuePacket.WorkReport report = new(status, group.Jobs.ConvertAll(job => job.Key.Id), outcome)
        {
            Number = isNew ? ++_lastNumber : 0, RetryAfter = retryAfter, Receiver = group.Line?.TermsAt(context.Steady) ?? default,
        };
        context.Send(sender, report, Channel);
        if (isNew)
            Track(report, [.. group.Jobs.Select(job => (job.Key, job.Content.MessageId, job.Deadline))]);
    }

    private void Track(QueuePacket.WorkReport report, (ItemKey, DurableId, long)[] jobs)
    {
        _unconfirmed[report.Number] = new(report.Outcome, jobs, context.Clock.Now + ConfirmationTimeout);
        _unconfirmedJobs += jobs.Length;
        bool mayBeConfirmed = !context.Endpoints.IsStopping && context.Members.IsPresent(sender);
        while (_unconfirmedJobs > (mayBeConfirmed ? MaxUnconfirmed : 0))
            StoreOldest();
        if (_unconfirmed.Count > 0 && !context.Clock.IsRunning(_unconfirmed))
            context.Clock.Once(_unconfirmed, ConfirmationTimeout, StoreOverdue);
    }

    private void StoreOverdue()
    {
        MonotonicTime now = context.Clock.Now;
        while (_unconfirmed.Count > 0 && _unconfirmed.GetAt(0).Value.OverdueAt <= now)
            StoreOldest();
        if (_unconfirmed.Count > 0)
            context.Clock.Once(_unconfirmed, _unconfirmed.GetAt(0).Value.OverdueAt - now, StoreOverdue);
    }

    // Without the key, the sender learns the outcome when it assigns the job here again.
    private void StoreOldest()
    {
        (long number, Unconfirmed report) = _unconfirmed.GetAt(0);
        OnConfirmed(number);
        if ((SenderKey ?? context.Mesh.Ports.PeerKeys.Identity.Find(sender)) is not { } key)
            return;
        foreach ((ItemKey job, DurableId messageId, long deadline) in report.Receipts)
            receipts.Store(new Receipt(job, messageId, key, report.Outcome, deadline), expectsMore: false);
    }

    private sealed record Group(JobReport Report, int Attempt, ReceiverLine? Line)
    {
        public List<ReceivedJob> Jobs { get; } = [];
    }

    private sealed record Unconfirmed(Outcome Outcome, (ItemKey Job, DurableId MessageId, long Deadline)[] Receipts, MonotonicTime OverdueAt);
}

/// <summary>What a worker has to report about a job.</summary>
/// <param name="Status">What has happened.</param>
/// <param name="Outcome">Its state, or the reason why it has none.</param>
/// <param name="RetryAfter">For how long the sender should wait.</param>
internal readonly record struct JobReport(WorkStatus Status, Outcome? Outcome, TimeSpan RetryAfter);
