using PeerPigeon.Actors.Internal.Features.Documents;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Compatibility.V030;

/// <summary>Replicates one bucket to members of version 0.3.0 and earlier. They have no change feeds, so it floods and compares.</summary>
internal sealed class V030Sync
{
    private readonly StorageContext _context;
    private readonly WithheldVersions _withheld;
    private readonly DocumentComparison _comparison;
    private readonly ComparisonScheduler _scheduler;
    private readonly DocumentPublisher _publisher;

    public V030Sync(StorageContext context, DocumentTable table, WithheldVersions withheld, PendingEntries pending, Custody custody, ISyncHost host)
    {
        _context = context;
        _withheld = withheld;
        _comparison = new(table, new DocumentViews(table, withheld), pending, host, context.Clock, context.Random, OnComparisonEnded);
        _scheduler = new(context, _comparison, custody);
        _publisher = new(context, OnFlooded);
    }

    /// <summary>Whether local writes are flooded.</summary>
    public bool IsFlooding => _publisher.IsNeeded;

    public void Flood(DocumentEntry entry) => _publisher.Add(entry);

    public void OnWritten(IReadOnlyList<EntryHead> heads)
    {
        foreach (EntryHead head in heads.Where(head => _withheld.IsOffered(head) && head is not { Kind: DocumentKind.Note, Item.Length: > 0 }))
            Flood(head.Entry!.Entry);
    }

    public void OnMessage(PeerId from, DocumentMessage message) => _comparison.On(from, message);

    /// <summary>Passes on the entries that this peer has stored from another member.</summary>
    public void OnTaken(PeerId from, IntakeResult result, EntrySource source)
    {
        result.Arriving.ForEach(_comparison.OnArriving);
        if (result.Taken == 0)
            return;

        // A flood reaches the older members too, unless it has parts, or members without the default bucket lie in between.
        bool hasReachedAll = source == EntrySource.Flood && result.Arriving.Count == 0 && !_context.Memory.HasQueuesOnlyKeeper;
        if (!hasReachedAll)
            _scheduler.ScheduleAll(except: source == EntrySource.Flood ? null : from);
    }

    public void OnChanged(IReadOnlyList<EntryHead> versions)
    {
        if (versions is not [{ Kind: DocumentKind.Note }])
            _scheduler.OnChanged();
    }

    /// <inheritdoc cref="ComparisonScheduler.Review" />
    public void Review() => _scheduler.Review();

    public void CompareWith(PeerId member) => _scheduler.ScheduleWith(member);

    public void CompareAll() => _scheduler.ScheduleAll();

    /// <summary>Compares with all members again, including the versions that were refused before.</summary>
    public void Resync()
    {
        _comparison.Forget(static _ => true);
        _scheduler.ScheduleAll();
    }

    private void OnFlooded(bool hasLeftOut)
    {
        if (hasLeftOut || _context.Memory.HasQueuesOnlyKeeper || _context.Bucket.KeepsOnlyQueues)
            _scheduler.ScheduleAll();
        else
            _scheduler.ScheduleAny();
    }

    private void OnComparisonEnded(PeerId? unanswered)
    {
        if (unanswered is { } member)
            _scheduler.ScheduleWith(member);
        _scheduler.OnEnded();
    }
}
