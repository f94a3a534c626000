using PeerPigeon.Actors.Internal.Base.Queues;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Internal.Features.Durable.DurableProtocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>Deletes subscribers for the application, and discards the events of those that any member has deleted.</summary>
internal sealed class SubscriberDeletions(
    QueueContext context, DurableOutbox outbox, SubscriberRegistry registry, RegistrySync sync, OwnSubscribers own, RegistrationRights rights)
{
    private const int MessagesPerCommit = 256, MaxListedNames = 20;

    private static readonly TimeSpan SyncPoll = TimeSpan.FromMilliseconds(250), SyncTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Called when a deletion makes this peer need the registry.</summary>
    public required Action BeginSync { get; init; }

    public void Delete(DeleteSubscriber command, Action<object> reply, TimeSpan waited = default)
    {
        BeginSync();
        if (!sync.HasMerged && waited < SyncTimeout)
        {
            context.Clock.Once(reply, SyncPoll, () => Delete(command, reply, waited + SyncPoll));
            return;
        }

        SubscriberTopic[] topics = [.. registry.Current.Registered.Select(entry => entry.Topic).Where(topic => IsSelected(topic, command))];
        if (FindObstacle(command, topics) is { } obstacle)
        {
            reply(new MeshProtocol.Refused(obstacle.Code, obstacle.Message));
            return;
        }

        string[] deleted = [.. topics.Where(topic => registry.TryChange(topic, isDeleted: true)).Select(topic => topic.Pattern)];
        context.Journal.AfterCommit(() => reply(deleted));
    }

    /// <summary>Continues the discards that the last run has not finished.</summary>
    public void Start()
    {
        IEnumerable<Registration> deletions = registry.Current.Entries.Values.Where(entry => entry.IsDeleted);
        foreach (string subscriber in deletions.Select(entry => entry.Topic.Subscriber).Distinct())
            DiscardSoon(To.ParseSubscriber(subscriber), after: null, discarded: 0);
    }

    public void OnDeleted(Registration deletion)
    {
        MeshLog.SubscriberDeleted.To(context.Log, context.View.LabelOf(deletion.Author), deletion.Topic.Subscriber, deletion.Topic.Pattern);
        DiscardSoon(To.ParseSubscriber(deletion.Topic.Subscriber), after: null, discarded: 0);
    }

    private static bool IsSelected(SubscriberTopic topic, DeleteSubscriber command) =>
        topic.Subscriber == command.Subscriber.SubscriberName && (command.Topic is null || Topics.Comparer.Equals(command.Topic, topic.Pattern));

    private static bool Announces(MemberFact member, SubscriberTopic topic) =>
        member.Profile?.Handlers.Any(one => one.Subscriber == topic.Subscriber && Topics.Comparer.Equals(one.Pattern, topic.Pattern)) == true;

    private MeshException? FindObstacle(DeleteSubscriber command, SubscriberTopic[] topics)
    {
        if (!sync.HasMerged)
        {
            return new(
                MeshErrors.NotConnected,
                $"this peer has not caught up with the subscribers of '{context.Network}', and cannot tell which are running; check its connection");
        }

        if (topics.Length == 0)
            return NotFound(command);
        if (topics.Select(topic => rights.DenyOwn(topic.Pattern)).FirstOrDefault(denied => denied is not null) is { } denial)
            return denial;
        return topics.Select(FindConflict).FirstOrDefault(conflict => conflict is not null);
    }

    // The replica would register the topic again, after the publishers had discarded its events.
    private MeshException? FindConflict(SubscriberTopic topic)
    {
        PeerId? replica = own.Handles(topic) ? context.Self : context.Memory.Members.FirstOrDefault(member => Announces(member, topic))?.Id;
        return replica is not { } id ? null : new MeshException(
            MeshErrors.Conflict,
            $"member {context.View.LabelOf(id)} still handles '{topic.Pattern}' for the subscriber '{topic.Subscriber}'; first stop its replicas, "
            + "or deploy them without that handler");
    }

    private MeshException NotFound(DeleteSubscriber command)
    {
        string name = command.Subscriber.SubscriberName!;
        SubscriberTopic[] all = [.. registry.Current.Registered.Select(entry => entry.Topic)];
        string[] patterns = [.. all.Where(topic => topic.Subscriber == name).Select(topic => topic.Pattern)];
        string reason = patterns.Length > 0
            ? $"the subscriber '{name}' is not registered for '{command.Topic}'; its topics are {List(patterns)}"
            : $"'{context.Network}' has no subscriber '{name}'; it has {List([.. all.Select(topic => topic.Subscriber).Distinct()])}";
        return new(MeshErrors.NotFound, reason);

        static string List(string[] names) => names.Length == 0 ? "none" : string.Join(", ", names.Take(MaxListedNames).Select(one => $"'{one}'"));
    }

    // Parts that share the commit of the deletion are listed only after it.
    private void DiscardSoon(To subscriber, DurableId? after, int discarded)
    {
        if (discarded > 0 || outbox.Table.Addressees.GetValueOrDefault(subscriber) is { IsIdle: false })
            context.Journal.AfterCommit(() => context.Clock.Next(() => Discard(subscriber, after, discarded)));
    }

    private void Discard(To subscriber, DurableId? after, int discarded)
    {
        IEnumerable<OutgoingMessage> inMemory = outbox.Table.After(after).Where(message => message.To == subscriber && message.HasBody);
        IEnumerable<OutgoingMessage> indexed = outbox.Table.Reader.After(after, summary => summary.To == subscriber);
        DurableId[] ids =
        [
            .. inMemory.Take(MessagesPerCommit).Concat(indexed.Take(MessagesPerCommit)).Select(part => part.MessageId)
                .Order(DurableId.BySequence).Take(MessagesPerCommit),
        ];

        // One cancellation can move another part into the window, so each is looked up again.
        foreach (DurableId id in ids)
        {
            if (outbox.FindListed(id) is not { } part || !IsDeleted(subscriber.SubscriberName!, part.Topic))
                continue;
            outbox.Finish(part, new Outcome(QueueState.Cancelled, Reason: "its subscriber has been deleted"));
            discarded++;
        }

        if (ids.Length == MessagesPerCommit)
            DiscardSoon(subscriber, ids[^1], discarded);
        else if (discarded > 0)
            MeshLog.EventsDiscarded.To(context.Log, discarded, subscriber.SubscriberName);
    }

    // A missing entry proves nothing, because its row may have been damaged.
    private bool IsDeleted(string subscriber, string topic) => !registry.Match(topic, includesLate: true).Contains(subscriber)
        && registry.Current.Entries.Keys.Any(one => one.Subscriber == subscriber && Topics.Matches(one.Pattern, topic));
}
