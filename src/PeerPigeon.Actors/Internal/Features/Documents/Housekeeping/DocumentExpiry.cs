using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Expires documents whose time to live has passed.</summary>
/// <remarks>
/// Every member hides an expired document by its own clock, and its writer deletes it. If the writer is gone, members drop it a day later. A version
/// that has replaced a longer-lived one must be deleted instead, or that one could return. Any member does so, if the clocks of others agree.
/// </remarks>
internal sealed class DocumentExpiry
{
    private const long KeptMilliseconds = 24 * 60 * 60 * 1000, RetryMilliseconds = 60 * 60 * 1000, MaxDelay = 60_000;

    private readonly MeshContext _mesh;
    private readonly DocumentTable _table;
    private readonly Writers _writers;
    private readonly AgreedTime _agreed;
    private readonly IActorClock _clock;
    private readonly SortedSet<(long Due, ulong Place, ulong Id)> _due = [];
    private readonly Dictionary<EntryHead, long> _dueAt = [];
    private bool _isStopped;

    public DocumentExpiry(MeshContext mesh, DocumentTable table, Writers writers, AgreedTime agreed, IActorClock clock)
    {
        (_mesh, _table, _writers, _agreed, _clock) = (mesh, table, writers, agreed, clock);
        table.Replica.Added += OnAdded;
        table.Replica.Dropped += OnDropped;
    }

    /// <summary>Whether this peer has purged an entry because of its age, or would. Other members may purge it later and still offer it.</summary>
    public bool IsOutdated(EntryHead head) => head.Causality is { Expires: > 0 and var expires, IsOutlived: var isOutlived }
        ? !isOutlived && _writers.Run.Now >= expires + KeptMilliseconds
        : IsOutdatedQueueEntry(head);

    /// <summary>Drops old durable messages and receipts that lost their time to live on the way through a member of version 0.2.0.</summary>
    public void PurgeQueues()
    {
        foreach (EntryHead old in _table.Entries.QueueBytes == 0 ? [] : _table.Entries.All.Where(IsOutdatedQueueEntry).ToArray())
            _table.Replica.Drop(old);
    }

    public void End() => _isStopped = true;

    private bool IsOutdatedQueueEntry(EntryHead head) => QueueKey.Of(head) is { } key && _writers.Run.Now >= key.Id.RetainedUntil + KeptMilliseconds;

    private void OnAdded(EntryHead head)
    {
        if (head is not { Kind: DocumentKind.Document, Causality.Expires: > 0 and var expires })
            return;
        head.IsExpired = _writers.Run.Now >= expires;
        SetDue(head, expires);
        if (_due.Min.Id == head.Id)
            Schedule();
    }

    private void OnDropped(EntryHead head)
    {
        if (_dueAt.Remove(head, out long due))
            _due.Remove((due, head.Place, head.Id));
    }

    private void SetDue(EntryHead head, long due) => _due.Add((_dueAt[head] = due, head.Place, head.Id));

    // The delay is capped, because the wall clock may be adjusted meanwhile.
    private void Schedule() => _clock.Once(this, TimeSpan.FromMilliseconds(Math.Clamp(_due.Min.Due - _writers.Run.Now, 0, MaxDelay)), ExpireAll);

    private void ExpireAll()
    {
        while (!_isStopped && _due.Count > 0 && _due.Min is var next && next.Due <= _writers.Run.Now)
        {
            _due.Remove(next);
            EntryHead head = _table.Entries.At(next.Place).First(held => held.Id == next.Id);
            if (next.Due <= head.Causality!.Expires)
                Expire(head);
            else if (!MustBeDeleted(head))
                _table.Replica.Drop(head);
            else if (head.Owner is null || head.Writer.SameBytes(_mesh.Self))
                DeleteIfAgreed(head);
        }

        if (!_isStopped && _due.Count > 0)
            Schedule();
    }

    // Version 0.2.0 returns a document without its expiry, and so does a copy that was made for it.
    private bool MustBeDeleted(EntryHead head) => head.Causality!.IsOutlived || (head.Owner is null
        && (_writers.Removals.HasV020Members || _table.Entries.At(head.Place).Any(other => other is { Causality: null, IsDeleted: false })));

    private void Expire(EntryHead head)
    {
        // Members delete at different times, so that usually only one has to.
        long spread = MustBeDeleted(head) ? (long)((head.Id ^ _writers.Run.Replica) % KeptMilliseconds) : 0;
        SetDue(head, head.Causality!.Expires + KeptMilliseconds + spread);
        _table.Expire(head);
        // Deleting a durable message would record it as handled.
        if (head.Writer.SameBytes(_mesh.Self) && QueueKey.Of(head) is not { IsReceipt: false })
            TryDelete(head, _writers.Run.Now);
    }

    private void DeleteIfAgreed(EntryHead head)
    {
        SetDue(head, _writers.Run.Now + RetryMilliseconds);
        if (_agreed.Now is { } now)
            TryDelete(head, now - KeptMilliseconds);
    }

    // Deletes what had expired by the given time, unless a concurrent version that is still valid descends from the same creation.
    private void TryDelete(EntryHead head, long time)
    {
        IReadOnlyList<EntryHead> versions = _table.Entries.At(head.Place);
        EntryHead[] valid = [.. VersionRules.Visible(versions).Union(versions.Where(other => other.Causality?.Expires > time))];
        if (valid.Contains(head) || valid.Any(other => other.Causality?.Origins.Intersect(head.Causality!.Origins).Any() != false
            || other.Clock <= head.Causality!.Floor))
            return;
        try
        {
            _writers.Removals.Delete(head.Name, _table.Cache.Load(head).Entry.Key, valid.Length == 0 ? versions : [head], with: [], static _ => { });
        }
        catch (MeshException)
        {
            // The document is already hidden, and is dropped or deleted later.
        }
    }
}
