using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The <see cref="Audience"/> at one moment, for an outbox, which selects the subscribers of its events itself.</summary>
/// <param name="Known">The topics that are registered or expected.</param>
/// <param name="Deleted">The topics that have been deleted.</param>
/// <param name="Present">The subscribers that may have a running replica.</param>
/// <param name="IsComplete">Whether this peer knows all subscribers, as far as it can tell.</param>
internal sealed record AudienceSnapshot(SubscriberTopic[] Known, SubscriberTopic[] Deleted, string[] Present, bool IsComplete)
{
    /// <summary>The subscribers of a topic.</summary>
    public string[] Match(string topic) =>
        [.. Known.Where(one => Topics.Matches(one.Pattern, topic)).Select(one => one.Subscriber).Distinct(StringComparer.Ordinal)];

    public bool Knows(string subscriber) => Array.Exists(Known, one => one.Subscriber == subscriber);

    public bool Subscribes(string subscriber, string topic) => Covers(Known, subscriber, topic);

    /// <remarks>A missing entry proves nothing, because this peer may not have learned of it.</remarks>
    public bool HasUnsubscribed(string subscriber, string topic) => Covers(Deleted, subscriber, topic) && !Subscribes(subscriber, topic);

    private static bool Covers(SubscriberTopic[] topics, string subscriber, string topic) =>
        Array.Exists(topics, one => one.Subscriber == subscriber && Topics.Matches(one.Pattern, topic));
}
