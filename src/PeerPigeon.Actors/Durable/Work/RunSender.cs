namespace PeerPigeon.Actors.Durable;

/// <summary>Collects the jobs that one dispatch gives to each worker, and sends them as runs.</summary>
internal sealed class RunSender(QueueContext context)
{
    private const int MaxRunBytes = 64 * 1024;

    private readonly List<Draft> _drafts = [];

    /// <param name="assignment">It must be for the same consumer as all others since the last <see cref="Flush"/>.</param>
    /// <param name="content">The content of its job.</param>
    /// <param name="timeLeft">The milliseconds until that expires.</param>
    public void Add(Assignment assignment, ReadOnlyMemory<byte> content, long timeLeft)
    {
        Job job = assignment.Job;
        Draft draft = DraftFor(assignment);
        if (draft.Leases.Count == QueuePacket.MaxIds || draft.Bytes + content.Length > MaxRunBytes)
            Send(draft);
        draft.Leases.Add(new Lease(job.Id, assignment.Attempt, assignment.IsPrefetched, timeLeft, job.Entry.EnqueuedAt, content));
        draft.Bytes += content.Length;
    }

    public void Flush()
    {
        _drafts.ForEach(Send);
        _drafts.Clear();
    }

    private Draft DraftFor(Assignment assignment)
    {
        foreach (Draft draft in _drafts)
        {
            if (draft.Worker == assignment.Worker)
                return draft;
        }

        _drafts.Add(new Draft(assignment.Worker, assignment.Job.To.SubscriberName));
        return _drafts[^1];
    }

    private void Send(Draft draft)
    {
        if (draft.Leases.Count == 0)
            return;
        string key = draft.Worker.HasAnswered ? "" : context.Mesh.Ports.Key!.PublicKey;
        context.Send(draft.Worker.Id, new QueuePacket.Run(draft.Leases) { Subscriber = draft.Subscriber, SenderKey = key });
        draft.Leases = [];
        draft.Bytes = 0;
    }

    private sealed record Draft(Worker Worker, string? Subscriber)
    {
        public List<Lease> Leases { get; set; } = [];

        public int Bytes { get; set; }
    }
}
