using System.Collections.Immutable;
using PeerPigeon.Actors.Messaging;

namespace PeerPigeon.Actors.Durable;

/// <summary>Wires up the events for <see cref="To.Subscribers"/>: the registry, its replication, and the selection (decision 0030).</summary>
internal sealed class DurableEvents
{
    private readonly QueueContext _context;
    private readonly WorkLog _log;
    private readonly Audience _audience;
    private readonly ArrivingSubscribers _arriving;
    private volatile ImmutableList<Endpoint>? _handlers;

    public DurableEvents(QueueContext context, WorkLog log, LogReports reports)
    {
        _context = context;
        _log = log;
        RegistrationRights rights = new(context);
        Registry = new(context);
        Expected = new(context, Registry);
        _audience = new(Registry, Expected);
        Sync = new(context, Registry, rights);
        Own = new(context, Registry, Sync, rights);
        _arriving = new(context, Registry, Review);
        Selection = new(context, log, _audience, IsCaughtUp) { OnPublishing = OnPublishing };
        Deletions = new(context, _audience, Sync, Own, rights, new EventDiscards(context, log, _audience)) { BeginSync = BeginSync };
        Reports = new(context, log, reports, _audience, Registry, Sync, Own);
        Registry.Committed += Review;
        Registry.Deleted += Deletions.OnDeleted;
        Expected.Changed += Deletions.OnExpectedChanged;
        Sync.Progressed += Review;
        Own.TimedOut += Review;
    }

    /// <summary>Raised when the <see cref="Reports"/> may have changed.</summary>
    public event Action? Changed;

    public SubscriberRegistry Registry { get; }

    public ExpectedSubscribers Expected { get; }

    public RegistrySync Sync { get; }

    public OwnSubscribers Own { get; }

    public EventSelection Selection { get; }

    public SubscriberDeletions Deletions { get; }

    public SubscriberReports Reports { get; }

    /// <summary>Call it when the rows have been loaded.</summary>
    public void Start()
    {
        _handlers = _context.Endpoints.Current.Replicas;
        _context.Endpoints.Changed += OnEndpointsChanged;
        _context.Journal.Committed += OnCommitted;
        _context.Queue.PublishSubscribers(queues => queues with { Registry = Registry.Stored });
        Expected.Start();
        Deletions.Start();

        // The last run may have ended before a subscriber had all of its parts.
        foreach (string subscriber in _audience.Topics.Select(topic => topic.Subscriber).Distinct())
            Selection.OnSubscriberKnown(To.ParseSubscriber(subscriber));
    }

    /// <inheritdoc cref="DurableProtocol.RestoreRegistry" />
    public void Restore(DurableProtocol.RestoreRegistry stored, Action then)
    {
        foreach ((SubscriberTopic topic, long version) in stored.Versions)
            Registry.TryWrite(topic, version);
        Expected.Add(stored.Expected);
        _context.Queue.Publish(queues => queues with { HasRestoredRegistry = true });
        Review();
        _context.Journal.AfterCommit(then);
    }

    /// <inheritdoc cref="DurableProtocol.GetAudience" />
    public AudienceSnapshot DescribeAudience()
    {
        OnPublishing();

        // A leaf learns of a replica only by sending to it.
        bool isLeaf = _context.Mesh.Settings.NodeType == NodeType.Leaf;
        IEnumerable<SubscriberStatus> present = Reports.DescribeAll().Where(subscriber => isLeaf || subscriber.Replicas.Count > 0);
        return new([.. _audience.Topics], [.. _audience.Deleted], [.. present.Select(subscriber => subscriber.Name)], IsCaughtUp());
    }

    /// <summary>Call it when the members, the links or the roster have changed.</summary>
    public void Review()
    {
        if (Registry.Current.Digest != 0)
            Expected.Guess(isFinal: false);
        if (_log.OpenEvents > 0)
            Sync.BeginPublishing();
        Sync.Review();
        Own.Review(mayWait: true);
        _arriving.Review(Sync.Keepers);
        Selection.Review();
        if (Registry.Current.Digest != 0 || _log.OpenEvents > 0 || _handlers is { IsEmpty: false })
            Changed?.Invoke();
    }

    public void End()
    {
        _context.Endpoints.Changed -= OnEndpointsChanged;
        _context.Queue.PublishSubscribers(queues => queues with { HasRestoredRegistry = false, Registry = RegistrationSet.Empty, Expected = [] });
        Own.End();
    }

    // Without another member's registry, this peer's own may be old or incomplete. A peer that is the only service has no other.
    private bool IsCaughtUp()
    {
        bool awaitsRegistrations = _context.Queue.AwaitsStoredRegistry || _arriving.IsAnyAwaited;
        return Sync.HasMerged && !awaitsRegistrations && (Sync.HasSources ? Sync.HasReached : Own.RunsAll);
    }

    private void BeginSync()
    {
        if (Sync.BeginPublishing())
            Review();
    }

    // This peer's own handlers get their events even while it is offline.
    private void OnPublishing()
    {
        Expected.Guess(isFinal: true);
        BeginSync();
        if (Own.HasUnregistered)
            Own.Review(mayWait: false);
    }

    private void OnCommitted()
    {
        if (_log.OpenEvents == 0)
            return;
        BeginSync();
        Selection.Review();
    }

    // Called on the application's thread.
    private void OnEndpointsChanged()
    {
        ImmutableList<Endpoint> handlers = _context.Endpoints.Current.Replicas;
        if (ReferenceEquals(_handlers, handlers))
            return;
        _handlers = handlers;
        _context.Clock.Next(Review);
    }
}
