using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Durable.DurableProtocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Deletes subscribers for the application, and discards the events of those that any member has deleted.</summary>
internal sealed class SubscriberDeletions(
    QueueContext context, Audience audience, RegistrySync sync, OwnSubscribers own, RegistrationRights rights, EventDiscards discards)
{
    private const int MaxListedNames = 20;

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

        SubscriberTopic[] topics = [.. audience.Topics.Where(topic => IsSelected(topic, command))];
        if (FindObstacle(command, topics) is { } obstacle)
        {
            reply(new MeshProtocol.Refused(obstacle.Code, obstacle.Message));
            return;
        }

        string[] deleted = [.. topics.Where(audience.TryDelete).Select(topic => topic.Pattern)];
        context.Journal.AfterCommit(() => reply(deleted));
    }

    /// <summary>Continues the discards that the last run has not finished.</summary>
    public void Start()
    {
        foreach (string subscriber in audience.Deleted.Select(topic => topic.Subscriber).Distinct())
            discards.Begin(subscriber);
    }

    public void OnDeleted(Registration deletion)
    {
        MeshLog.SubscriberDeleted.To(context.Log, context.View.LabelOf(deletion.Author), deletion.Topic.Subscriber, deletion.Topic.Pattern);
        discards.Begin(deletion.Topic.Subscriber);
    }

    public void OnExpectedChanged(SubscriberTopic topic, bool isAdded)
    {
        if (!isAdded)
            discards.Begin(topic.Subscriber);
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
        SubscriberTopic[] all = [.. audience.Topics];
        string[] patterns = [.. all.Where(topic => topic.Subscriber == name).Select(topic => topic.Pattern)];
        string reason = patterns.Length > 0
            ? $"the subscriber '{name}' is not registered for '{command.Topic}'; its topics are {List(patterns)}"
            : $"'{context.Network}' has no subscriber '{name}'; it has {List([.. all.Select(topic => topic.Subscriber).Distinct()])}";
        return new(MeshErrors.NotFound, reason);

        static string List(string[] names) => names.Length == 0 ? "none" : string.Join(", ", names.Take(MaxListedNames).Select(one => $"'{one}'"));
    }
}
