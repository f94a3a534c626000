using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Expires documents whose time to live has passed.</summary>
/// <remarks>
/// Every member hides an expired document by its own clock, and shows it again if that is set back. All other steps are irreversible, so they wait
/// for more evidence (<see cref="TimeUntil"/>). The writer deletes the document. If the writer is gone, members drop it a day later. A version that
/// has replaced a longer-lived one must be deleted instead, or that one could return. Any member does so, if the clocks of others agree.
/// </remarks>
internal sealed class DocumentExpiry
{
    private const long KeptMilliseconds = 24 * 60 * 60 * 1000, RetryMilliseconds = 60 * 60 * 1000, MaxDelay = 60_000;

    // A peer without other members trusts its clock sooner if it needs the room.
    private static readonly TimeSpan SteadyWhenShort = TimeSpan.FromHours(1);

    private readonly MeshContext _mesh;
    private readonly DocumentTable _table;
    private readonly Writers _writers;
    private readonly AgreedTime _agreed;
    private readonly ExpiryClock _expiryClock;
    private readonly IActorClock _clock;
    private readonly SortedSet<(long Expires, ulong Place, ulong Id)> _valid = [], _hidden = [];
    private readonly SortedSet<(MonotonicTime Due, ulong Place, ulong Id)> _due = [];      // the next step of each hidden version
    private readonly Dictionary<EntryHead, Progress> _progress = [];
    private bool _isStopped;

    public DocumentExpiry(MeshContext mesh, DocumentTable table, Writers writers, AgreedTime agreed, ExpiryClock expiryClock, IActorClock clock)
    {
        _mesh = mesh;
        _table = table;
        _writers = writers;
        _agreed = agreed;
        _expiryClock = expiryClock;
        _clock = clock;
        table.Replica.Added += OnAdded;
        table.Replica.Dropped += OnDropped;
        agreed.Known += OnTimeKnown;
    }

    private MonotonicTime Now => _clock.Now.RoundDownToMillisecond();

    /// <summary>Whether this peer has purged an entry because of its age, or would. Other members may purge it later and still offer it.</summary>
    public bool IsOutdated(EntryHead head) => head.Causality is { Expires: > 0 } expiring
        ? !expiring.IsOutlived && _agreed.Confirmed >= expiring.Expires + KeptMilliseconds
        : IsOutdatedQueueEntry(head);

    /// <summary>Drops old durable messages and receipts that lost their time to live on the way through a member of version 0.2.0.</summary>
    public void PurgeQueues()
    {
        if (_table.Entries.QueueBytes == 0)
            return;
        foreach (EntryHead old in _table.Entries.All.Where(IsOutdatedQueueEntry).ToArray())
            _table.Replica.Drop(old);
    }

    /// <summary>Makes what is hidden match the wall clock, which may have been set since the last timer.</summary>
    public void ApplyClock()
    {
        if (_isStopped)
            return;
        bool hasChanged = UpdateVisibility();
        if (hasChanged)
            Schedule();
    }

    public void End() => _isStopped = true;

    private static (long, ulong, ulong) KeyOf(EntryHead head) => (head.Causality!.Expires, head.Place, head.Id);

    private EntryHead HeadOf<TTime>((TTime, ulong Place, ulong Id) key) => _table.Entries.At(key.Place).First(held => held.Id == key.Id);

    private bool IsOutdatedQueueEntry(EntryHead head) => QueueKey.Of(head) is { } key && _agreed.Confirmed >= key.Id.RetainedUntil + KeptMilliseconds;

    private void OnAdded(EntryHead head)
    {
        if (head is not { Kind: DocumentKind.Document, Causality.Expires: > 0 })
            return;
        head.IsExpired = _writers.Run.Now >= head.Causality.Expires;
        _progress[head] = new(Now);
        _valid.Add(KeyOf(head));
        if (_valid.Min.Id == head.Id)
            Schedule();
    }

    private void OnDropped(EntryHead head)
    {
        if (!_progress.Remove(head, out Progress? progress))
            return;
        _valid.Remove(KeyOf(head));
        _hidden.Remove(KeyOf(head));
        _due.Remove((progress.Due, head.Place, head.Id));
    }

    private void OnTimeKnown()
    {
        if (!_isStopped)
            _expiryClock.Review();
        foreach ((MonotonicTime, ulong, ulong) key in _due.ToArray())
            SetDue(HeadOf(key), delay: 0);
        Schedule();
    }

    private void SetDue(EntryHead head, long delay)
    {
        Progress progress = _progress[head];
        _due.Remove((progress.Due, head.Place, head.Id));
        progress.Due = Now + TimeSpan.FromMilliseconds(Math.Min(delay, RetryMilliseconds));
        _due.Add((progress.Due, head.Place, head.Id));
    }

    // The delay is capped, because the wall clock may be adjusted meanwhile.
    private void Schedule()
    {
        if (_isStopped || _progress.Count == 0)
            return;
        long untilExpiry = _valid.Count > 0 ? _valid.Min.Expires - _writers.Run.Now : MaxDelay;
        long untilStep = _due.Count > 0 ? (long)(_due.Min.Due - Now).TotalMilliseconds : MaxDelay;
        long delay = Math.Min(untilExpiry, untilStep);
        _clock.Once(this, TimeSpan.FromMilliseconds(Math.Clamp(delay, 0, MaxDelay)), ExpireAll);
    }

    private bool UpdateVisibility()
    {
        _expiryClock.Review();
        long now = _writers.Run.Now;
        bool hasChanged = false;
        while (_hidden.Count > 0 && _hidden.Max.Expires > now)
        {
            Show(HeadOf(_hidden.Max));
            hasChanged = true;
        }

        while (_valid.Count > 0 && _valid.Min.Expires <= now)
        {
            Hide(HeadOf(_valid.Min));
            hasChanged = true;
        }

        return hasChanged;
    }

    private void Hide(EntryHead head)
    {
        _valid.Remove(KeyOf(head));
        _hidden.Add(KeyOf(head));
        SetDue(head, delay: 0);
        _table.SetExpired(head, isExpired: true);
    }

    private void Show(EntryHead head)
    {
        _hidden.Remove(KeyOf(head));
        _due.Remove((_progress[head].Due, head.Place, head.Id));
        _valid.Add(KeyOf(head));
        _progress[head].IsConfirmed = false;
        _table.SetExpired(head, isExpired: false);
    }

    private void ExpireAll()
    {
        if (!_isStopped)
            UpdateVisibility();
        while (!_isStopped && _due.Count > 0 && _due.Min.Due <= Now)
        {
            (MonotonicTime, ulong, ulong) next = _due.Min;
            _due.Remove(next);
            EntryHead head = HeadOf(next);
            if (_expiryClock.IsCorrecting(head))
                SetDue(head, MaxDelay);
            else if (_progress[head].IsConfirmed)
                Remove(head);
            else
                Expire(head);
        }

        Schedule();
    }

    private bool MustBeDeleted(EntryHead head) => head.Causality!.IsOutlived || (!head.IsOwned && MayReturnWithoutExpiry(head));

    // A version without causality has no expiry.
    private bool MayReturnWithoutExpiry(EntryHead head) => _table.Entries.At(head.Place).Any(other => other is { Causality: null, IsDeleted: false });

    private void Expire(EntryHead head)
    {
        long expires = head.Causality!.Expires;
        long wait = TimeUntil(expires, head);
        SetDue(head, Math.Max(wait, 0));
        _progress[head].IsConfirmed = wait <= 0;
        // Deleting a durable message would record it as handled.
        if (wait <= 0 && head.Writer.SameBytes(_mesh.Self) && QueueKey.Of(head) is not { IsReceipt: false })
            TryDelete(head, Math.Max(expires, _agreed.Confirmed ?? 0));
    }

    private void Remove(EntryHead head)
    {
        // Members delete at different times, so that usually only one has to.
        long spread = MustBeDeleted(head) ? (long)((head.Id ^ _writers.Run.Replica) % KeptMilliseconds) : 0;
        long wait = TimeUntil(head.Causality!.Expires + KeptMilliseconds + spread, head);
        if (wait > 0)
            SetDue(head, wait);
        else if (!MustBeDeleted(head))
            _table.Replica.Drop(head);
        else if (head.Owner is null || head.Writer.SameBytes(_mesh.Self))
            DeleteIfAgreed(head);
    }

    // The delay until a deadline is certain to have passed. Besides the local clock, either the other clocks must show it, or this peer must
    // have held the version for the whole span from its write to the deadline, in monotonic time.
    private long TimeUntil(long time, EntryHead head)
    {
        long now = _writers.Run.Now;
        long heldFor = (long)(Now - _progress[head].AddedAt).TotalMilliseconds;
        long byAge = time - head.Time - heldFor;
        long? confirmed = _agreed.Confirmed;
        if (confirmed is null && _table.Replica.IsHalfFull && _agreed.IsSteadyFor(SteadyWhenShort))
            confirmed = now;
        long untilProven = confirmed is null ? byAge : Math.Min(byAge, time - confirmed.Value);
        return Math.Max(time - now, untilProven);
    }

    private void DeleteIfAgreed(EntryHead head)
    {
        SetDue(head, RetryMilliseconds);
        if (_agreed.Now is { } now)
            TryDelete(head, now - KeptMilliseconds);
    }

    // Deletes what had expired by the given time, unless a concurrent version that is still valid descends from the same creation.
    private void TryDelete(EntryHead head, long time)
    {
        IReadOnlyList<EntryHead> versions = _table.Entries.At(head.Place);
        EntryHead[] valid = [.. VersionRules.Visible(versions).Union(versions.Where(other => other.Causality?.Expires > time))];
        if (valid.Contains(head) || valid.Any(other => WouldBeDeletedWith(other, head.Causality!)))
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

    private static bool WouldBeDeletedWith(EntryHead other, Causality deleted)
    {
        bool mayShareOrigin = other.Causality is null || other.Causality.Origins.Intersect(deleted.Origins).Any();
        return mayShareOrigin || other.Clock <= deleted.Floor;
    }

    private sealed class Progress(MonotonicTime addedAt)
    {
        public MonotonicTime AddedAt => addedAt;

        public MonotonicTime Due { get; set; }

        /// <summary>Whether other clocks or the running time confirm its expiry.</summary>
        public bool IsConfirmed { get; set; }
    }
}
