using System.Collections.Immutable;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Durable.DurableProtocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Registers the topics of this peer's handlers that have a subscriber, and decides when that is confirmed.</summary>
/// <remarks>A topic that a handler has is registered again after a deletion. One that no handler has is left as it is.</remarks>
internal sealed class OwnSubscribers(QueueContext context, SubscriberRegistry registry, RegistrySync sync, RegistrationRights rights)
{
    private ImmutableList<Endpoint> _handlers = [];
    private SubscriberTopic[] _topics = [];
    private TaskCompletionSource? _changed;
    private MeshException? _refusal;
    private bool _isConfirmed, _isOverdue, _hadLinks;

    /// <summary>Raised when the time limit of readiness has passed.</summary>
    public event Action? TimedOut;

    /// <summary>Whether this peer runs every subscriber that it knows, as an application that is a single service does.</summary>
    public bool RunsAll => _topics.Length > 0 && registry.Current.Registered.All(entry => Runs(entry.Topic.Subscriber));

    /// <summary>Whether a handler's topic may still have to be registered.</summary>
    public bool HasUnregistered => !ReferenceEquals(_handlers, context.Endpoints.Current.Replicas) || (!_isConfirmed && _topics.Length > 0);

    /// <summary>Why its subscribers may miss events; null if there is no such reason.</summary>
    public Diagnosis? Warning => _refusal?.Diagnosis ?? (_isOverdue && !_isConfirmed ? DescribeDelay() : null);

    public bool Runs(string subscriber) => Array.Exists(_topics, topic => topic.Subscriber == subscriber);

    public bool Handles(SubscriberTopic topic) => _topics.Contains(topic);

    /// <exception cref="MeshException">A topic cannot be registered.</exception>
    public ReceiptState GetState()
    {
        Review(mayWait: true);
        if (_refusal is { } refusal)
            throw new MeshException(refusal.Code, refusal.Message);
        if (_isConfirmed || _topics.Length == 0)
            return new(Changed: null);
        _changed ??= new();
        return new(_changed.Task);
    }

    /// <param name="mayWait">Whether to fetch one member's registry first. Every member would otherwise fetch a new replica's in vain.</param>
    public void Review(bool mayWait)
    {
        ReadHandlers();
        if (_topics.Length == 0 || context.Endpoints.Current.IsDraining)
            return;

        bool isAdmitted = context.Managed is null || (context.Managed.Roster.IsMember(context.Self) && !context.Managed.MayBeOutdated);
        bool hasWaited = sync.HasMerged || sync.HasReached || sync.IsOverdue;
        if (isAdmitted && (hasWaited || !mayWait))
            Register();
        if (!_isConfirmed)
            Confirm();
    }

    public void End()
    {
        context.Queue.Publish(queues => queues with { HasSubscribed = false });
        Notify();
    }

    private static SubscriberTopic TopicOf(Endpoint handler) => new(handler.Options.Subscriber!, Topics.Normalize(handler.Pattern));

    private void ReadHandlers()
    {
        ImmutableList<Endpoint> handlers = context.Endpoints.Current.Replicas;
        if (ReferenceEquals(handlers, _handlers))
            return;
        SubscriberTopic[] topics = [.. handlers.Select(TopicOf)];
        _isConfirmed &= !topics.Except(_topics).Any();
        _handlers = handlers;
        _topics = topics;
        context.Queue.Publish(queues => queues with { OwnTopics = [.. topics] });
        _refusal = null;
        _isOverdue = false;
        context.Clock.Cancel(this);
        Notify();
    }

    private void Register()
    {
        MeshException? first = null;
        foreach (SubscriberTopic topic in _topics.Where(topic => !IsRegistered(topic)))
        {
            MeshException? refusal = Register(topic);
            first ??= refusal;
        }

        _refusal = first;
        if (first is not null)
            Notify();
    }

    private bool IsRegistered(SubscriberTopic topic) => registry.Current.Find(topic) is { IsDeleted: false } entry && rights.IsTransferable(entry);

    private MeshException? Register(SubscriberTopic topic)
    {
        string failure = $"the subscriber '{topic.Subscriber}' cannot be registered for '{topic.Pattern}', and gets no such events";
        if (rights.DenyOwn(topic.Pattern) is { } denied)
            return new(denied.Code, denied.Diagnosis.WithPrefix($"{failure}: "));
        if (!registry.TryChange(topic, isDeleted: false))
        {
            string detail = $"{failure}: the network has the limit of {RegistrationSet.MaxEntries} registered topics";
            return new(MeshErrors.TooLarge, detail, "delete unused subscribers, or use wildcards");
        }

        _isConfirmed = false;
        MeshLog.SubscriberRegistered.To(context.Log, topic.Subscriber, topic.Pattern);
        return null;
    }

    private void Confirm()
    {
        _isConfirmed = sync.HasMerged && FindStored() is { } entries && !sync.FindLagging(entries).Any();
        if (!_isConfirmed)
        {
            WatchTimeLimit();
            return;
        }

        context.Clock.Cancel(this);
        context.Queue.Publish(queues => queues with { HasSubscribed = true });
        _isOverdue = false;
        Notify();
    }

    /// <returns>Null unless all topics are registered on the disk.</returns>
    private Registration[]? FindStored()
    {
        Registration[] entries = [.. _topics.Select(registry.Stored.Find).OfType<Registration>().Where(entry => !entry.IsDeleted)];
        return entries.Length == _topics.Length && ReferenceEquals(registry.Stored, registry.Current) ? entries : null;
    }

    // One member that does not answer must not stop every deployment. The time without a link does not count against the members.
    private void WatchTimeLimit()
    {
        bool hasFirstLink = context.Members.HasLinks && !_hadLinks;
        _hadLinks |= hasFirstLink;
        if (!hasFirstLink && (_isOverdue || context.Clock.IsRunning(this)))
            return;

        context.Clock.Once(this, context.Mesh.Settings.Documents.CatchUpTimeout, () =>
        {
            _isOverdue = true;
            if (_refusal is null)
                context.Queue.Publish(queues => queues with { HasSubscribed = true });
            TimedOut?.Invoke();
        });
    }

    private Diagnosis? DescribeDelay()
    {
        if (!context.Members.HasLinks)
            return null;      // the missing connection is reported already
        string names = string.Join(", ", _topics.Select(topic => $"'{topic.Subscriber}'").Distinct());
        Diagnosis cause = FindStored() is { } entries && sync.FindLagging(entries).Take(1).ToArray() is [var member]
            ? new($"member {context.View.LabelOf(member)} has not confirmed it", "check that member's health")
            : new("this peer has not been able to fetch or store the network's subscribers", "check its links and its disk");
        return cause.WithPrefix($"the registration of the subscriber {names} is not confirmed, so it may miss events: ");
    }

    private void Notify()
    {
        TaskCompletionSource? changed = _changed;
        _changed = null;
        changed?.SetResult();
    }
}
