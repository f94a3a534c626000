using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Members;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>Sends each publication to the members that subscribe to its topic, and to one member of each subscription group.</summary>
/// <remarks>
/// A subscription takes time to become known. Recent publications are therefore kept and replayed for each new pattern, and the subscriber discards
/// those that are older than its subscription. It learns the number of those that were not kept.
/// </remarks>
internal sealed class TopicPublisher(NetworkContext network, ServiceDirectory directory, LocalEndpoints endpoints)
{
    // A larger replay is worth a round trip that finds out how much of it the subscriber needs.
    private const long BlindReplayBytes = 16 * 1024, ReplayBytes = 1024 * 1024;
    private static readonly TimeSpan ReplayAge = TimeSpan.FromSeconds(15);

    private readonly Queue<Publication> _recent = [];
    private readonly Queue<Publication> _unclaimed = [];        // published before the subscribers were known
    private readonly Dictionary<(string Group, string Pattern, bool PassesOn), GroupQueue> _groups = [];
    private long _recentBytes;
    private long _lastOffer;
    private long _undelivered;      // published since all members were last known

    public bool IsFlushed => _unclaimed.All(publication => publication.IsReleased) && Volatile.Read(ref network.QueuedPassOns) == 0
        && !_groups.Values.Any(group => group.AwaitsTaker);

    /// <inheritdoc cref="GroupQueue.IsPassingOn" />
    public bool IsPassingOn => _groups.Values.Any(group => group.IsPassingOn);

    /// <summary>Whether it keeps publications that a member which is not known yet may subscribe to.</summary>
    public bool HasUndelivered => _undelivered > 0 && _recent.Count > 0;

    // Most subscribers cannot ask such a peer whether it knows them, so its replay has to outlast a late announcement.
    private bool IsUnlisted => network.Profile is null && directory.IsPartial;

    public void Publish(Publication publication)
    {
        string topic = publication.Payload.Topic;
        publication.PublishedAt = network.Now;
        network.Context.Count(MessagingEvent.Published);
        network.Journal.Add(topic, publication.PublishedAt);
        endpoints.Subscriptions.DeliverOwn(publication.Payload, network.Allows(network.Self, Permission.Subscribe, topic));
        MemberQueue[] subscribers = directory.SubscribersOf(topic);
        if (network.Access is not null)
            CountDenied(publication, subscribers);
        publication.Hold();
        foreach (MemberQueue member in subscribers)
            member.Publish(publication, after: 0, isReplay: false);
        OfferToGroups(publication);

        // A leaf always knows the servers, but may not know the other subscribers.
        if (ExpectsSubscribers(topic) && (subscribers.Length == 0 || directory.IsLeaf))
            _unclaimed.Enqueue(publication);
        else
            publication.Unhold();
        _undelivered++;
        _recent.Enqueue(publication);
        _recentBytes += publication.Payload.Cost;
        Trim(publication.PublishedAt);
    }

    /// <summary>Takes the place of the publisher of a group's message, which has left.</summary>
    public void PassOn(UnreadMessage message, string pattern)
    {
        Interlocked.Decrement(ref message.Network.QueuedPassOns);
        network.Proofs.Release(message.Origin);
        directory.LearnSubscribers(message.Payload.Topic);
        GroupQueue queue = QueueOf(message.Group, pattern, passesOn: true);
        Publication publication = new(message.Payload, window: null) { PublishedAt = network.Now };
        queue.Add(new GroupOffer(++_lastOffer, queue, publication) { Proof = message.Proof });
    }

    /// <summary>Sends the recent publications that match the patterns which a member added after a version of its profile.</summary>
    public void Replay(MemberQueue member, long knownVersion)
    {
        ImmutableArray<TopicInterest> interests = member.Profile.Subscriptions;
        string[] added = member.Interests.TakeAnnounced()
            ?? [.. interests.Where(one => one.Group is null && one.Version > knownVersion).Select(one => one.Pattern)];
        if (added.Length > 0)
            Replay(member, knownVersion, added);
        // A group that was withdrawn for a disconnect returns with its old version.
        foreach (TopicInterest interest in interests.Where(one => one.Group is not null))
            ReplayToGroup(interest, knownVersion);
    }

    /// <summary>Applies the deadlines and the current members.</summary>
    public void Review()
    {
        Trim(network.Now);
        foreach (((string, string, bool) key, GroupQueue group) in _groups.ToArray())
        {
            group.Review();
            if (group.IsSpent)
                _groups.Remove(key);
        }
    }

    /// <inheritdoc cref="GroupQueue.NoteOutage" />
    public void NoteOutages()
    {
        foreach (GroupQueue group in _groups.Values)
            group.NoteOutage();
    }

    /// <summary>Stops waiting for subscribers to become known, and for members of groups.</summary>
    public void Stop()
    {
        network.Context.ReportDropped("unknown subscribers", _undelivered, "this peer left the network before it had reached all members");
        while (_unclaimed.TryDequeue(out Publication? publication))
            publication.Unhold();
        foreach (GroupQueue group in _groups.Values)
            group.Discard();
    }

    private void CountDenied(Publication publication, MemberQueue[] permitted)
    {
        string topic = publication.Payload.Topic;
        MemberQueue[] announced = directory.AnnouncedSubscribersOf(topic);
        if (announced.Length > permitted.Length)
            Array.ForEach([.. announced.Except(permitted)], member => member.AddDenied(publication));
        foreach (TopicInterest interest in directory.DeniedGroupsOf(topic))
            network.Journal.Groups.AddDenied(Topics.Normalize(interest.Group!), interest.Pattern, topic, publication.PublishedAt);
    }

    private bool ExpectsSubscribers(string topic) => directory.LearnSubscribers(topic) == DirectoryState.Pending || directory.Expected.AreReturning;

    private IEnumerable<Publication> Recent(string pattern) => _recent.Where(publication => Topics.Matches(pattern, publication.Payload.Topic));

    private void Replay(MemberQueue member, long knownVersion, string[] patterns)
    {
        TopicIndex<int> indexes = new(patterns.Select((pattern, index) => (pattern, index)));
        long[] kept = new long[patterns.Length];
        long bytes = 0;
        foreach (Publication publication in _recent)
        {
            // Usually one subscription is new, and comparing with it allocates nothing.
            if (patterns is [var only] && !Topics.Matches(only, publication.Payload.Topic))
                continue;
            int[] matching = indexes.Match(publication.Payload.Topic);
            foreach (int index in matching)
                kept[index]++;
            if (matching.Length == 0 || !network.Allows(member.Id, Permission.Subscribe, publication.Payload.Topic))
                continue;
            member.Publish(publication, knownVersion, isReplay: true);
            bytes += publication.Payload.Cost;
        }

        if (bytes > BlindReplayBytes || patterns.Where((pattern, index) => network.Journal.Count(pattern) > kept[index]).Any())
            member.ReportSequences(knownVersion);
    }

    private void ReplayToGroup(TopicInterest interest, long knownVersion)
    {
        string group = Topics.Normalize(interest.Group!);
        MonotonicTime since = network.Journal.Groups.UnservedSince(group, interest.Pattern);
        long unserved = network.Journal.CountSince(interest.Pattern, since);
        if (unserved == 0 && interest.Version <= knownVersion)
            return;
        int kept = Recent(interest.Pattern).Count(publication => publication.PublishedAt >= since);
        if (unserved > kept)
            QueueOf(group, interest.Pattern).ExpectGap(since, kept);
        foreach (Publication publication in Recent(interest.Pattern))
            Offer(publication, interest, isReplay: true);
    }

    // Each exact pattern has its own queue, so that one slow reader does not hold back the topics of other members.
    private void OfferToGroups(Publication publication)
    {
        string topic = publication.Payload.Topic;
        (TopicInterest Interest, MemberQueue Member)[] groups = directory.GroupsOf(topic);
        foreach ((TopicInterest interest, MemberQueue member) in groups)
        {
            if (member.Interests.FindShared(interest.Group!, topic) is { } pattern && pattern != interest.Pattern && !IsQueueing(interest, topic))
                Offer(publication, interest with { Pattern = pattern }, isReplay: false, isExact: true);
        }

        foreach ((TopicInterest interest, _) in groups)
            Offer(publication, interest, isReplay: false);
    }

    // A message must not overtake those that were queued before the exact patterns were known.
    private bool IsQueueing(TopicInterest interest, string topic) =>
        _groups.GetValueOrDefault((Topics.Normalize(interest.Group!), interest.Pattern, false))?.HasWaiting(topic) == true;

    private void Offer(Publication publication, TopicInterest interest, bool isReplay, bool isExact = false)
    {
        string group = Topics.Normalize(interest.Group!);
        if (publication.Groups.Contains(group))
            return;
        publication.Groups = publication.Groups.Push(group);
        GroupQueue queue = QueueOf(group, interest.Pattern, isExact: isExact);
        queue.Add(new GroupOffer(++_lastOffer, queue, publication) { IsReplay = isReplay });
    }

    private GroupQueue QueueOf(string group, string pattern, bool passesOn = false, bool isExact = false) =>
        _groups.TryGetValue((group, pattern, passesOn), out GroupQueue? queue) ? queue
        : _groups[(group, pattern, passesOn)] = new(network, directory, group, pattern, passesOn) { IsExact = isExact };

    private void Trim(MonotonicTime now)
    {
        while (_unclaimed.TryPeek(out Publication? first)
            && (!ExpectsSubscribers(first.Payload.Topic) || network.IsDue(first.PublishedAt + ReplayAge)))
        {
            _unclaimed.Dequeue().Unhold();
        }

        // A leaf learns the subscribers of each topic separately.
        if (!directory.MayLackMembers && (_unclaimed.Count == 0 || directory.Expected.AreAllKnown))
            _undelivered = 0;

        if (network.IsStranded)
        {
            foreach (Publication publication in _unclaimed.Where(publication => publication is { Released: not null, IsReleased: false }))
                publication.Fail(MeshShutdown.HasEnded());
        }

        // Until the subscribers are known, the replay is their backlog.
        (long maxBytes, TimeSpan maxAge) = _unclaimed.Count > 0 || !directory.IsComplete || directory.Expected.AreReturning
            ? (network.Context.Settings.BacklogBytes, network.Context.Settings.BacklogAge)
            : (ReplayBytes, IsUnlisted && network.Context.Settings.BacklogAge > ReplayAge ? network.Context.Settings.BacklogAge : ReplayAge);
        while (_recent.TryPeek(out Publication? oldest) && (_recentBytes - oldest.Payload.Cost >= maxBytes || oldest.PublishedAt + maxAge <= now))
            _recentBytes -= _recent.Dequeue().Payload.Cost;
        if (_recent.Count > 0)
            network.WakeAt(_recent.Peek().PublishedAt + (2 * maxAge));
    }
}
