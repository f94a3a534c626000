using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Announces the change log to one partner, one batch at a time.</summary>
/// <remarks>The partner acknowledges a batch when it has fetched the versions that it wants, so it sets the pace.</remarks>
/// <param name="session">Chosen by the partner, for one comparison and the changes after its start.</param>
/// <param name="onSilent">Called with the number of times that a batch went unacknowledged.</param>
internal sealed class OutgoingChanges(Partner partner, int session, SyncComponents sync, Action<int> onSilent)
{
    /// <summary>Up to this size, entries are sent without asking, because that saves a round trip on each hop.</summary>
    public const int EagerBytes = 4096;

    private const int MaxBatch = 256, MaxKnown = 4096;

    // Leaves time for an eager copy to arrive by another path. One end waits twice as long, so that their announcements do not cross.
    private static readonly TimeSpan LazyDelay = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan AckTimeout = TimeSpan.FromSeconds(3), IdleDelay = TimeSpan.FromHours(1);

    private readonly HashSet<ulong> _known = [];      // versions that the partner has announced
    private long _acknowledged = sync.Log.End;
    private (long Position, long LastWrite)? _sent;
    private MonotonicTime? _dueAt;
    private int _failures;
    private bool _hasNewStatus, _isEnded;

    public int Session => session;

    public required PartnerFilter Filter { get; init; }

    /// <summary>Whether the partner has to compare again, because the log does not have all that it lacks.</summary>
    public bool IsReset { get; private set; }

    /// <summary>The last local write that was announced to the partner, and the last one that it acknowledged.</summary>
    public long LastWrite { get; private set; } = sync.Pending.LastWrite;

    /// <summary>The last local write for which the partner was asked whether it has stored it.</summary>
    public long CheckedWrite { get; set; }

    /// <summary>Whether the partner is known to have fetched what the comparison and the acknowledged batches offered.</summary>
    public bool HasCaughtUp { get; set; }

    /// <summary>The entries of which the partner has fetched all that it is offered and accepts.</summary>
    public IEnumerable<EntryHead> FindDelivered()
    {
        bool hasMissedChanges = IsReset || _acknowledged < sync.Log.Start;
        if (!HasCaughtUp || hasMissedChanges || Filter.IsQueuesOnly)
            return [];
        return sync.Table.Entries.All.Except(sync.Log.Since(_acknowledged).Where(IsNewToPartner).Select(item => item.Head));
    }

    public void OnChange(ChangeLog.Change change, EntryHead head)
    {
        if (change.Source != partner.Id && sync.Offered.Offers(head, Filter))
            Schedule(DelayOf(change, head));
        else if (_sent is null && _dueAt is null)
            _acknowledged = change.Position;
    }

    public void OnAnnounced(ImmutableArray<VersionNotice> versions)
    {
        if (_known.Count > MaxKnown)
            _known.Clear();
        _known.UnionWith(versions.Select(version => version.Id));
    }

    /// <summary>Sends a batch even if it is empty, because it reports whether this peer is a partial source.</summary>
    public void OnStatusChanged()
    {
        _hasNewStatus = true;
        Schedule(TimeSpan.Zero);
    }

    public void Reset()
    {
        IsReset = true;
        Hurry();
    }

    /// <summary>Sends the queued changes, and repeats those that may have been lost with a link.</summary>
    public void Hurry()
    {
        _sent = null;
        _dueAt = null;
        sync.Clock.Cancel(this);
        Schedule(TimeSpan.Zero);
    }

    public void OnAck(long position)
    {
        if (_sent is not { } sent || IsReset)
            return;
        if (position > sent.Position || position < _acknowledged)
            return;
        _acknowledged = position;
        _failures = 0;
        if (position < sent.Position)
            return;
        _sent = null;
        LastWrite = Math.Max(LastWrite, sent.LastWrite);
        sync.Clock.Cancel(this);
        if (_dueAt is { } due)
            sync.Clock.Once(this, due - sync.Clock.Now, Flush);
    }

    public void End()
    {
        _isEnded = true;
        sync.Clock.Cancel(this);
    }

    private TimeSpan DelayOf(ChangeLog.Change change, EntryHead head)
    {
        if (partner.MutualInterest != PartnerInterest.All && !IsPrivate(head))
            return IdleDelay;
        if (partner.IsLazy && IsSmall(head))
            return LazyDelay * (partner.Id < sync.Context.Mesh.Self ? 1 : 2);
        return TimeSpan.Zero;
    }

    private static bool IsPrivate(EntryHead head) => Custody.Covers(head) || Custody.IsNote(head);

    private static bool IsSmall(EntryHead head) => head is { Size: <= EagerBytes, Parts: 0 };

    private void Schedule(TimeSpan delay)
    {
        if (_dueAt <= sync.Clock.Now + delay)
            return;
        _dueAt = sync.Clock.Now + delay;
        if (_sent is not null)
            return;
        if (delay > TimeSpan.Zero)
            sync.Clock.Once(this, delay, Flush);
        else
            sync.Clock.Next(Flush);      // a timer would wait for the scheduler's next tick
    }

    private void Flush()
    {
        if (_isEnded || _sent is not null)
            return;
        _dueAt = null;
        IsReset |= _acknowledged < sync.Log.Start;
        (ChangeLog.Change Change, EntryHead Head)[] batch =
            IsReset ? [] : [.. sync.Log.Since(_acknowledged).Where(IsNewToPartner).Take(MaxBatch)];
        bool isAll = batch.Length < MaxBatch;
        (long Position, long LastWrite) sent = isAll ? (sync.Log.End, sync.Pending.LastWrite) : (batch[^1].Change.Position, 0);
        if (isAll)
            _known.Clear();
        else
            _dueAt = sync.Clock.Now;
        bool mustSendEvenIfEmpty = IsReset || _hasNewStatus || _failures > 0;
        if (batch.Length == 0 && !mustSendEvenIfEmpty)
        {
            _acknowledged = sent.Position;
            return;
        }

        _sent = sent;
        _hasNewStatus = false;
        bool isEager = _failures == 0 && !partner.IsLazy && IsSmallAndUrgent(batch);
        ImmutableArray<RawJson> entries =
            isEager ? [.. batch.Select(item => sync.Table.Cache.Find(item.Head)?.Entry.Encode()).OfType<RawJson>()] : [];
        sync.Send(partner.Id, new DocumentMessage(DocumentStep.Changes, [], [], entries)
        {
            Session = session, Position = IsReset ? null : sent.Position,
            Versions = isEager ? [] : [.. batch.Select(item => sync.Offered.NoticeOf(item.Head))],
        });
        sync.Clock.Once(this, SyncComponents.Backoff(AckTimeout, _failures), OnTimeout);
    }

    private bool IsSmallAndUrgent((ChangeLog.Change Change, EntryHead Head)[] batch) => batch.Sum(item => item.Head.Size) <= EagerBytes
        && Array.TrueForAll(batch, item => IsSmall(item.Head) && DelayOf(item.Change, item.Head) == TimeSpan.Zero);

    private bool IsNewToPartner((ChangeLog.Change Change, EntryHead Head) item) =>
        item.Change.Source != partner.Id && !_known.Contains(item.Head.Id) && sync.Offered.Offers(item.Head, Filter);

    private void OnTimeout()
    {
        _sent = null;
        _failures++;
        onSilent(_failures);
        Flush();
    }
}
