using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Sends each publication to the members that subscribe to its topic.</summary>
/// <remarks>
/// A subscription takes time to become known. Recent publications are therefore kept and replayed for each new pattern, and the subscriber discards
/// those that are older than its subscription.
/// </remarks>
internal sealed class TopicPublisher(NetworkContext network, ServiceDirectory directory, LocalEndpoints endpoints)
{
    private const long ReplayBytes = 1024 * 1024, JoiningReplayBytes = 16 * ReplayBytes;
    private static readonly TimeSpan ReplayAge = TimeSpan.FromSeconds(15);

    private readonly Queue<Publication> _recent = [];
    private readonly Queue<Publication> _unclaimed = [];        // published before the subscribers were known
    private long _recentBytes;

    public bool IsFlushed => _unclaimed.All(publication => publication.IsReleased);

    public void Publish(Publication publication)
    {
        TimeSpan now = publication.PublishedAt = network.Now;
        network.Context.Count(MessagingEvent.Published);
        endpoints.Deliver(new(After: 0, long.MaxValue, TimeSpan.Zero, publication.Payload), network.Self, network.OwnName, now);
        MemberQueue[] subscribers = directory.SubscribersOf(publication.Payload.Topic);
        publication.Hold();
        foreach (MemberQueue member in subscribers)
            member.Publish(publication, afterVersion: 0);

        // A leaf always knows the servers, which says nothing about the other subscribers.
        if (directory.LearnSubscribers(publication.Payload.Topic) == DirectoryState.Pending && (subscribers.Length == 0 || directory.IsLeaf))
            _unclaimed.Enqueue(publication);
        else
            publication.Unhold();
        _recent.Enqueue(publication);
        _recentBytes += publication.Payload.Cost;
        Trim();
    }

    /// <summary>Sends the recent publications that match the patterns which a member added after a version of its profile.</summary>
    public void Replay(MemberQueue member, long knownVersion)
    {
        TopicInterest[] added = [.. member.Profile.Subscriptions.Where(interest => interest.Version > knownVersion)];
        foreach (Publication publication in _recent)
        {
            if (Array.Exists(added, interest => Topics.Matches(interest.Pattern, publication.Payload.Topic)))
                member.Publish(publication, knownVersion);
        }
    }

    public void Trim()
    {
        while (_unclaimed.TryPeek(out Publication? first)
            && (directory.LearnSubscribers(first.Payload.Topic) != DirectoryState.Pending || network.IsDue(first.PublishedAt + ReplayAge)))
        {
            _unclaimed.Dequeue().Unhold();
        }

        long maxBytes = _unclaimed.Count > 0 ? JoiningReplayBytes : ReplayBytes;
        while (_recent.TryPeek(out Publication? oldest)
            && (_recentBytes - oldest.Payload.Cost >= maxBytes || oldest.PublishedAt + ReplayAge <= network.Now))
        {
            _recentBytes -= _recent.Dequeue().Payload.Cost;
        }

        if (_recent.Count > 0)
            network.WakeAt(_recent.Peek().PublishedAt + (2 * ReplayAge));
    }

    /// <summary>Stops waiting for subscribers to become known.</summary>
    public void Stop()
    {
        while (_unclaimed.TryDequeue(out Publication? publication))
            publication.Unhold();
    }
}
