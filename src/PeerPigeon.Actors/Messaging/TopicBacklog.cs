using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>
/// The publications that wait for one member. When it is full, the oldest are dropped, and the member is sent their number instead. After a loss
/// that it cannot count, it sends the sequence numbers of the member's subscriptions before anything else (<see cref="SequenceReport"/>).
/// </summary>
internal sealed class TopicBacklog(NetworkContext network, MemberQueue member)
{
    private const int MaxSkippedTopics = 256;

    // How long messages that only a monitor wants may delay those for which a publisher waits.
    private static readonly TimeSpan MaxMonitorDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(7);

    // How long the notice of a member's departure may take to reach this peer.
    private static readonly TimeSpan NoticeTime = TimeSpan.FromSeconds(2);

    private readonly Queue<(Sent Message, long Segment)> _unacknowledged = [];
    private readonly OrderedDictionary<TopicScope, TimedCount> _skipped = [];
    private readonly OrderedDictionary<TopicScope, TimedCount> _denied = [];
    private Queue<Entry> _queue = [];
    private Sent? _writing;
    private long _bytes;
    private int _held;
    private long? _reportAfter;     // the subscriptions above this version need their sequence numbers
    private (SessionMessage.ListSubscriptions Query, MonotonicTime AskedAt)? _query;
    private SessionMessage.Positions? _report;
    private bool _isListIncomplete;
    private int? _takenSinceUncounted;      // set if more topics were skipped than can be named

    /// <summary>Whether nothing waits to be sent or acknowledged.</summary>
    public bool IsEmpty => !HasUnsent && IsAcknowledged;

    public bool HasUnsent => _queue.Count + _skipped.Count > 0 || OwesReport;

    /// <summary>Whether the member has acknowledged everything that was sent.</summary>
    public bool IsAcknowledged => _unacknowledged.Count == 0 && _writing is null && !AwaitsList;

    public bool IsOnlyForMonitors => _queue.Count > 0 && _queue.All(entry => entry.IsForMonitor);

    public bool AwaitsList => _query is not null;

    /// <summary>Whether the member has not listed its subscriptions in time, so that publishers should not wait for it.</summary>
    public bool IsStalled => _query is { } query && network.IsDue(query.AskedAt + QueryTimeout);

    private bool OwesReport => _report is not null || _takenSinceUncounted is not null || _isListIncomplete;

    private MessagingContext Context => network.Context;

    public void Add(Publication publication, long after, bool isReplay, bool isForMonitor, bool pacesPublisher)
    {
        TopicScope scope = new(publication.Payload.Topic, after, member.Profile.Version);
        Entry entry = new(publication, scope, isReplay, isForMonitor, QueuedAt: isReplay ? network.Now : publication.PublishedAt);
        _queue.Enqueue(entry);
        _bytes += publication.Payload.Cost;
        if (pacesPublisher && !isForMonitor && !publication.IsReleased)
        {
            publication.Hold();
            entry.IsHeld = true;
            _held++;
        }

        // Messages that no other member has taken are bounded by the publish window, and the publisher is waiting for them.
        while (Context.Exceeds(_bytes, Context.Settings.BacklogBytes) && _queue.Peek() is { IsHeld: false } or { Publication.IsReleased: true })
            SkipOldest("its backlog exceeds messaging.backlog-bytes");
    }

    /// <summary>Counts a publication that the policy keeps from the member. It learns the number only if the topic is allowed later.</summary>
    public void AddDenied(Publication publication) => AddDenied(new TopicScope(publication.Payload.Topic, 0, member.Profile.Version), publication);

    /// <summary>Turns the denied publications whose topics the member may now read into missed ones.</summary>
    public void OnRosterChanged()
    {
        bool wasFull = _denied.Count >= MaxSkippedTopics;
        foreach ((TopicScope scope, TimedCount lost) in
            _denied.Where(one => network.Allows(member.Id, Permission.Subscribe, one.Key.Topic)).ToArray())
        {
            _denied.Remove(scope);
            AddSkipped(scope, lost);
        }

        if (wasFull)
            ReportSequences(after: 0);
    }

    /// <summary>The subscriptions above this profile version may have missed publications that this backlog never had.</summary>
    public void ReportSequences(long after) => _reportAfter = Math.Min(after, _reportAfter ?? after);

    public SessionMessage? Take()
    {
        if (!HasUnsent || AwaitsList)
            return null;
        MonotonicTime now = network.Now;
        if (_report is { } report)
        {
            _report = null;
            _writing = new(TopicScope.None, TimedCount.None, now);
            return report;
        }

        SkipOverdue(now);
        if (_takenSinceUncounted is { } taken)
        {
            _takenSinceUncounted = taken + 1;

            // Reporting at once would leave a member that keeps overflowing no time to receive anything.
            if (taken >= MaxSkippedTopics || _queue.Count == 0)
                ReportSequences(after: 0);
        }

        if (_reportAfter is { } after)
        {
            _query = (new(after, member.Profile.Version), now);
            _reportAfter = null;
            _isListIncomplete = false;
            network.WakeAt(now + QueryTimeout);
            return _query.Value.Query;
        }

        return _skipped.Count > 0 ? TakeSkipped(now) : TakePublication(now);
    }

    /// <summary>Drops the replayed publications that are older than every new subscription, and prepares the sequence numbers.</summary>
    public void OnList(SessionMessage.SubscriptionList list)
    {
        if (_query is not var (query, askedAt))
            return;
        SequenceReport report = new(list, askedAt);
        Entry[] entries = [.. _queue];
        _query = null;
        _queue = [];
        foreach (Entry entry in entries)
        {
            bool isCoveredByQuery = entry.Scope.After >= query.After && entry.Scope.Version <= query.Version;
            if (entry.IsReplay && isCoveredByQuery && entry.Publication.PublishedAt < report.FirstOpenedAt)
            {
                Forget(entry);
                continue;
            }

            _queue.Enqueue(entry);
            report.AddPending(entry.Scope, new TimedCount(entry.Publication.PublishedAt));
        }

        if (query.After == 0)
        {
            _skipped.Clear();
            _takenSinceUncounted = null;
        }

        foreach ((TopicScope scope, TimedCount publications) in _skipped)
            report.AddPending(scope, publications);
        RosterEntry? subscriber = network.Sessions.Transport.Managed?.Roster.Find(member.Id);
        _report = report.ToMessage(network.Journal, pattern => subscriber?.AllowsAllOf(Permission.Subscribe, pattern) != false);
        _isListIncomplete = list.Entries.Count == SessionMessage.SubscriptionList.MaxEntries && list.Entries[^1].Version > query.After;
        if (_isListIncomplete)
            ReportSequences(after: list.Entries[^1].Version);
    }

    /// <summary>The message that was taken last ends in this segment, or in the one before it.</summary>
    public void OnPreviousWritten(long segment)
    {
        if (_writing is { } written)
            _unacknowledged.Enqueue((written, segment));
        _writing = null;
    }

    public void OnAcknowledged(long segment)
    {
        while (_unacknowledged.Count > 0 && _unacknowledged.Peek().Segment <= segment)
            _unacknowledged.Dequeue();
    }

    /// <summary>
    /// Gives up the unacknowledged messages, because sending them in a new session could deliver them twice. The sequence numbers show the member
    /// which of them it has missed.
    /// </summary>
    public void OnSessionLost()
    {
        OnPreviousWritten(segment: 0);
        Context.ReportDropped(member.Label, CountUnacknowledged(), "the session ended before they were acknowledged");
        if (!IsAcknowledged || _report is not null)
            ReportSequences(after: 0);
        _unacknowledged.Clear();
        _query = null;
        _report = null;
    }

    /// <summary>Lets publishers continue, because the member does not respond.</summary>
    public void StopPacing()
    {
        foreach (Entry entry in _queue.TakeWhile(_ => _held > 0))
            Unhold(entry);
    }

    public void Discard(string reason)
    {
        OnPreviousWritten(segment: 0);
        Context.ReportDropped(member.Label, _queue.Count(entry => IsOwed(entry.QueuedAt)) + CountUnacknowledged(), reason);
        StopPacing();
        _queue.Clear();
        _unacknowledged.Clear();
        _skipped.Clear();
        _isListIncomplete = false;
        _bytes = 0;
        _query = null;
        _report = null;
        _takenSinceUncounted = null;
    }

    private int CountUnacknowledged() => _unacknowledged.Count(sent => sent.Message.Scope != TopicScope.None && IsOwed(sent.Message.QueuedAt));

    // A member that has left on purpose is no subscriber. Later publications are kept in case it reconnects, but dropping them is no loss.
    // The age of a publication does not show a backlog, because a replay queues old ones for a member that has only just become known.
    private bool IsOwed(MonotonicTime queuedAt) => member.LeftAt is not { } leftAt || queuedAt + NoticeTime < leftAt;

    private SessionMessage.Skipped TakeSkipped(MonotonicTime now)
    {
        (TopicScope scope, TimedCount lost) = _skipped.GetAt(0);
        _skipped.RemoveAt(0);
        _writing = new(scope, lost, lost.First);
        return new(scope.Topic, lost.Count) { Scope = (scope.After, scope.Version, now - lost.First, now - lost.Last) };
    }

    private SessionMessage.Publish? TakePublication(MonotonicTime now)
    {
        // The policy has changed since they were queued.
        while (_queue.TryPeek(out Entry? first) && !network.Allows(member.Id, Permission.Subscribe, first.Publication.Payload.Topic))
        {
            Forget(_queue.Dequeue());
            AddDenied(first.Scope, first.Publication);
        }

        if (!_queue.TryDequeue(out Entry? entry))
            return null;
        Publication publication = entry.Publication;
        if (!entry.IsForMonitor)
            publication.Release();
        Forget(entry);
        _writing = new(entry.Scope, new(publication.PublishedAt), entry.QueuedAt);
        return new(entry.Scope.After, entry.Scope.Version, now - publication.PublishedAt, publication.Payload);
    }

    private void SkipOverdue(MonotonicTime now)
    {
        while (_queue.TryPeek(out Entry? oldest))
        {
            TimeSpan age = now - oldest.Publication.PublishedAt;
            if (age > Context.Settings.BacklogAge)
                SkipOldest("they waited for longer than messaging.backlog-age");
            else if (oldest.IsForMonitor && _held > 0 && age > MaxMonitorDelay)
                SkipOldest("only a monitoring subscription wants them, and they delay other messages");
            else
                return;
        }
    }

    private void SkipOldest(string reason)
    {
        Entry entry = _queue.Dequeue();
        Forget(entry);
        AddSkipped(entry.Scope, new TimedCount(entry.Publication.PublishedAt));
        if (IsOwed(entry.QueuedAt))
            Context.ReportDropped(member.Label, 1, reason);
    }

    private void AddDenied(TopicScope scope, Publication publication)
    {
        TimedCount lost = new(publication.PublishedAt);
        if (_denied.TryGetValue(scope, out TimedCount earlier))
            _denied[scope] = earlier.Merge(lost);
        else if (_denied.Count < MaxSkippedTopics)
            _denied[scope] = lost;
    }

    private void AddSkipped(TopicScope scope, TimedCount lost)
    {
        if (_skipped.Count >= MaxSkippedTopics && !_skipped.ContainsKey(scope))
        {
            _takenSinceUncounted ??= 0;
            return;
        }

        _skipped[scope] = _skipped.TryGetValue(scope, out TimedCount earlier) ? earlier.Merge(lost) : lost;
    }

    private void Forget(Entry entry)
    {
        _bytes -= entry.Publication.Payload.Cost;
        Unhold(entry);
    }

    private void Unhold(Entry entry)
    {
        if (!entry.IsHeld)
            return;
        entry.IsHeld = false;
        _held--;
        entry.Publication.Unhold();
    }

    private readonly record struct Sent(TopicScope Scope, TimedCount Publications, MonotonicTime QueuedAt);

    private sealed record Entry(Publication Publication, TopicScope Scope, bool IsReplay, bool IsForMonitor, MonotonicTime QueuedAt)
    {
        /// <summary>Whether the publisher may be waiting for this member to take it.</summary>
        public bool IsHeld { get; set; }
    }
}
