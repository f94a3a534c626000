namespace PeerPigeon.Actors.Durable;

/// <summary>Bounds the finished messages without content that stay in memory. Those with a deduplication key then move to the archive.</summary>
internal sealed class OutgoingHistory(QueueContext context, OutgoingTable table)
{
    /// <summary>For handled messages, and for the others, so that successes do not displace failures.</summary>
    public const int Length = 1000;

    private readonly Queue<OutgoingMessage> _handled = [], _others = [];
    private readonly List<IArchivable> _retired = [];      // they wait until they fill a block
    private Deadline? _sweep;

    public void Add(OutgoingMessage message)
    {
        Queue<OutgoingMessage> history = message.State == QueueState.Handled ? _handled : _others;
        history.Enqueue(message);
        SweepAt(context.HistoryEndOf(message.FinishedAt));
        if (history.Count <= Length)
            return;
        OutgoingMessage oldest = history.Dequeue();
        if (IsCurrent(oldest))
            Retire(oldest);
    }

    /// <summary>Takes a message whose history has ended, or a fan-out without parts.</summary>
    public void Retire(IArchivable finished)
    {
        if (finished.KeyHash == 0)
        {
            Delete(finished);
            return;
        }

        if (!_retired.Contains(finished))
            _retired.Add(finished);
        SweepAt(context.KeyEndOf(finished.FinishedAt));
        if (_retired.Count < KeyArchive.RowsPerBlock)
            return;
        table.Archive.Add(_retired);
        _retired.ForEach(Delete);
        _retired.Clear();
    }

    /// <summary>Keeps a message that changes from being archived.</summary>
    public void Withdraw(IArchivable message) => _retired.Remove(message);

    // It may have been revived or deleted since it entered the history.
    private bool IsCurrent(OutgoingMessage message) => !message.HasBody && table.Find(message.MessageId) == message;

    private void Delete(IArchivable finished)
    {
        if (finished is FanOut fanOut)
            table.Delete(fanOut);
        else
            table.Delete((OutgoingMessage)finished);
    }

    private void SweepAt(long time)
    {
        if (_sweep?.At <= time)
            return;
        _sweep?.Cancel();
        _sweep = context.HistoryDeadlines.Add(time, Sweep);
    }

    private void Sweep()
    {
        _sweep = null;
        long now = context.Confirmed.Now;
        foreach (IArchivable retired in _retired.ToArray())
            DeleteAt(retired, context.KeyEndOf(retired.FinishedAt));
        foreach (OutgoingMessage message in _handled.Concat(_others).Where(IsCurrent))
            DeleteAt(message, context.HistoryEndOf(message.FinishedAt));

        void DeleteAt(IArchivable finished, long time)
        {
            if (time > now)
            {
                SweepAt(time);
                return;
            }

            Withdraw(finished);
            Delete(finished);
        }
    }
}
