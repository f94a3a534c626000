using System.Collections.Immutable;

namespace PeerPigeon.Actors.Durable;

/// <summary>Decides which subscribers get an event.</summary>
/// <remarks>
/// The known subscribers get their parts at once. If there may be others, the event also gets an <i>open part</i>, which keeps its content. Each
/// further subscriber gets its parts of the open events as soon as it is known. They close when this peer has caught up.
/// </remarks>
internal sealed class EventSelection
{
    // Each change stays in memory until its commit.
    private const int EventsPerCommit = 1024;

    private static readonly Outcome NoSubscriber = new(QueueState.Rejected, Reason: DurableOutbox.NoSubscriber);

    private readonly QueueContext _context;
    private readonly WorkLog _log;
    private readonly Audience _audience;
    private readonly Func<bool> _isCaughtUp;

    // A new subscriber's later events wait until it has its parts of the open ones, or they would overtake those.
    private readonly Dictionary<To, Action> _paused = [];

    // A pass over the open events adds the parts that they lack.
    private bool _needsPass, _isSelecting;
    private JobPosition? _lastPassed;

    /// <param name="context">The shared components.</param>
    /// <param name="log">Has the events.</param>
    /// <param name="audience">Has the known subscribers.</param>
    /// <param name="isCaughtUp">Whether this peer knows all subscribers, as far as it can tell.</param>
    public EventSelection(QueueContext context, WorkLog log, Audience audience, Func<bool> isCaughtUp)
    {
        _context = context;
        _log = log;
        _audience = audience;
        _isCaughtUp = isCaughtUp;
        audience.Grown += OnSubscriberKnown;
        log.Entered += OnEntered;
    }

    /// <summary>Called before each event, so that the registry is brought up to date.</summary>
    public required Action OnPublishing { get; init; }

    /// <summary>The consumers of a new event.</summary>
    public ImmutableArray<To> Select(string topic)
    {
        ImmutableArray<To> selected = _audience.Match(topic);
        return selected.IsEmpty || !_isCaughtUp() ? selected.Add(To.Subscribers) : selected;
    }

    /// <summary>Call it for a subscriber that may lack parts of the open events.</summary>
    public void OnSubscriberKnown(To subscriber)
    {
        if (_log.OpenEvents == 0)
            return;
        if (!_paused.ContainsKey(subscriber))
            _paused[subscriber] = _log.Pause(_log.Consumers.Get(subscriber));
        BeginPass();
    }

    /// <summary>Adds parts to the oldest open events, and closes them if that is possible now.</summary>
    public void Review()
    {
        if (_isSelecting || (_log.OpenEvents == 0 && !_needsPass))
            return;
        bool closes = _isCaughtUp();
        if (!closes && !_needsPass)
            return;
        Consumer open = _log.Consumers.Open;
        IEnumerable<JobPosition> next = open.Unfinished.After(closes ? null : _lastPassed).Take(EventsPerCommit);
        Job[] events = [.. next.Select(position => _log.Consumers.JobAt(open, position))];
        _lastPassed = events.Length == EventsPerCommit ? events[^1].Position : null;
        _needsPass &= _lastPassed is not null;
        foreach (Job part in events)
            Complete(part, closes);
        _isSelecting = true;
        _context.Journal.AfterCommit(() => _context.Clock.Next(OnCommitted));
    }

    private void BeginPass()
    {
        _needsPass = true;
        _lastPassed = null;
        _context.Clock.Next(Review);
    }

    // An event without a subscriber has been retried.
    private void OnEntered(Job job)
    {
        if (job is { IsOpenPart: true, Mark.RetryId: not null } && !(_needsPass && _lastPassed is null))
            BeginPass();
    }

    private void OnCommitted()
    {
        _isSelecting = false;
        if (!_needsPass)
        {
            foreach (Action resume in _paused.Values)
                resume();
            _paused.Clear();
        }

        Review();
    }

    private void Complete(Job open, bool closes)
    {
        foreach (To subscriber in _audience.Match(open.Topic))
        {
            if (new Job(open.Segment.GetConsumer(subscriber), open.Index) is { Exists: false } part)
                _log.AddPart(part, open);
        }

        if (!closes)
            return;
        if (LogMessage.Of(open).Jobs.Any(part => !part.IsOpenPart))
            _log.Close(open);
        else
            _log.Finish(open, NoSubscriber);
    }
}
