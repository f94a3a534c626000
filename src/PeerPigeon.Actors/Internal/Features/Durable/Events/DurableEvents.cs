using System.Collections.Immutable;
using PeerPigeon.Actors.Internal.Features.Messaging;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Wires up the events for <see cref="To.Subscribers"/>: the registry, its replication, and the selection (decision 0030).</summary>
internal sealed class DurableEvents
{
    private readonly QueueContext _context;
    private readonly OutgoingTable _table;
    private readonly ArrivingSubscribers _arriving;
    private readonly EventSelection _selection;
    private volatile ImmutableList<Endpoint>? _handlers;

    public DurableEvents(QueueContext context, DurableOutbox outbox)
    {
        _context = context;
        _table = outbox.Table;
        RegistrationRights rights = new(context);
        Registry = new(context, outbox.Table);
        Sync = new(context, Registry, rights);
        Own = new(context, Registry, Sync, rights);
        _arriving = new(context, Registry, Review);
        _selection = new(context, outbox, Registry, Sync, Own, _arriving);
        Planner = new(context, outbox, _selection, OnPublishing);
        Deletions = new(context, outbox, Registry, Sync, Own, rights) { BeginSync = BeginSync };
        Reports = new(context, outbox.Table, Registry, Sync, Own);
        Registry.Committed += Review;
        Registry.Deleted += Deletions.OnDeleted;
        Sync.Progressed += Review;
        Own.TimedOut += Review;
    }

    /// <summary>Raised when the <see cref="Reports"/> may have changed.</summary>
    public event Action? Changed;

    public SubscriberRegistry Registry { get; }

    public RegistrySync Sync { get; }

    public OwnSubscribers Own { get; }

    public EventPlanner Planner { get; }

    public SubscriberDeletions Deletions { get; }

    public SubscriberReports Reports { get; }

    /// <summary>Call it when the rows have been loaded.</summary>
    public void Start()
    {
        _handlers = _context.Endpoints.Current.Replicas;
        _context.Endpoints.Changed += OnEndpointsChanged;
        _context.Journal.Committed += OnCommitted;
        _context.Queue.SetRegistry(Registry.Stored);
        Deletions.Start();
    }

    /// <inheritdoc cref="DurableProtocol.RestoreRegistry" />
    public void Restore(IReadOnlyDictionary<SubscriberTopic, long> versions, Action then)
    {
        foreach ((SubscriberTopic topic, long version) in versions)
            Registry.TryWrite(topic, version);
        _context.Queue.HasRestoredRegistry = true;
        Review();
        _context.Journal.AfterCommit(then);
    }

    /// <summary>Call it when the members, the links or the roster have changed.</summary>
    public void Review()
    {
        if (_table.OpenEvents > 0)
            Sync.BeginPublishing();
        Sync.Review();
        Own.Review(mayWait: true);
        _arriving.Review(Sync.Keepers);
        _selection.Review();
        if (Registry.Current.Digest != 0 || _table.OpenEvents > 0 || _handlers is { IsEmpty: false })
            Changed?.Invoke();
    }

    public void End()
    {
        _context.Endpoints.Changed -= OnEndpointsChanged;
        _context.Queue.HasRestoredRegistry = false;
        _context.Queue.SetRegistry(RegistrationSet.Empty);
        Own.End();
    }

    private void BeginSync()
    {
        if (Sync.BeginPublishing())
            Review();
    }

    // This peer's own handlers get their events even while it is offline.
    private void OnPublishing()
    {
        BeginSync();
        if (Own.HasUnregistered)
            Own.Review(mayWait: false);
    }

    // An open part enters its lane with its commit.
    private void OnCommitted()
    {
        if (_table.OpenEvents == 0 && !Registry.HasLate)
            return;
        BeginSync();
        _selection.Review();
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
