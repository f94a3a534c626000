using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>The exact patterns of a member whose profile has only a summary. They come from its <see cref="InterestFeed"/>.</summary>
/// <remarks>They only narrow what the profile selects, and only while they are as new as the profile. A delay therefore loses no message.</remarks>
internal sealed class ExactInterests(NetworkContext network, MemberQueue member)
{
    private const int EntryBytes = 300;

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(10);

    private readonly SortedSet<long> _unannounced = [];      // newer than the profile
    private Dictionary<long, InterestChange> _entries = [];
    private TopicIndex<InterestChange> _index = new([]);
    private long _version;
    private long _bytes;
    private MonotonicTime _usedAt = MonotonicTime.Start;
    private bool _isFollowing;
    private bool _isTooLarge;
    private MonotonicTime _retryAt;

    /// <summary>Whether the changes are no longer worth keeping a session open.</summary>
    public bool IsUnused => _isTooLarge || network.Now - _usedAt > IdleTimeout;

    private bool IsCurrent => member.Profile.IsSummary && _version >= member.Profile.Version;

    /// <summary>The request that starts the feed, once in each session.</summary>
    public SessionMessage? TakeRequest()
    {
        if (_isFollowing || !member.Profile.IsSummary || network.Now < _retryAt)
            return null;
        _isFollowing = true;
        _isTooLarge = false;
        _usedAt = network.Now;
        return new SessionMessage.FollowInterests(_version);
    }

    public void OnSessionLost() => _isFollowing = false;

    public void Apply(SessionMessage.InterestChanges page)
    {
        if (!_isFollowing || _isTooLarge)
            return;
        if (page.StartsOver)
            Clear();
        foreach (InterestChange change in page.Changes)
        {
            if (change.Kind == InterestKind.Removed)
                Remove(change.Id);
            else
                Add(change);
        }

        _version = Math.Max(_version, page.Version);
        if (network.InterestBytes <= network.Context.Mesh.Settings.Memory.SessionBytes)
            return;
        _isTooLarge = true;
        _retryAt = network.Now + IdleTimeout;      // former members release their share meanwhile
        Clear();
        MeshLog.TooManyTopics.To(network.Context.Log, member.Label);
    }

    public bool MaySubscribe(string topic) =>
        Match(topic) is not { } found || Array.Exists(found, static one => one.Kind is InterestKind.Subscription or InterestKind.Monitor);

    /// <summary>Whether the member may have a subscription that paces the publisher.</summary>
    public bool MayPace(string topic) => Match(topic) is not { } found || Array.Exists(found, static one => one.Kind == InterestKind.Subscription);

    public bool MayHandle(string topic) => Match(topic) is not { } found || Array.Exists(found, static one => one.Kind == InterestKind.Handler);

    public bool MayShare(string group, string topic) => Match(topic)?.Select(static one => one.Group).Contains(group, Topics.Comparer) != false;

    /// <summary>The pattern with which the member was last known to share a topic in a group; null if there is none.</summary>
    public string? FindShared(string group, string topic) =>
        member.Profile.IsSummary ? Array.Find(_index.Match(topic), one => Topics.Comparer.Equals(one.Group, group))?.Pattern : null;

    /// <summary>The subscriptions outside groups that a new profile has added; null if the feed of changes does not show them.</summary>
    public string[]? TakeAnnounced()
    {
        long[] ids = [.. _unannounced.TakeWhile(id => id <= member.Profile.Version)];
        _unannounced.ExceptWith(ids);
        return IsCurrent ? Array.ConvertAll(ids, id => _entries[id].Pattern) : null;
    }

    public void Clear()
    {
        _entries = [];
        _index = new([]);
        _unannounced.Clear();
        _version = 0;
        Charge(-_bytes);
    }

    private static int SizeOf(InterestChange entry) => EntryBytes + (sizeof(char) * (entry.Pattern.Length + entry.Group.Length));

    private InterestChange[]? Match(string topic)
    {
        if (!member.Profile.IsSummary)
            return null;
        _usedAt = network.Now;
        return IsCurrent ? _index.Match(topic) : null;
    }

    private void Add(InterestChange entry)
    {
        if (!_entries.TryAdd(entry.Id, entry))
            return;
        _index.Add(entry.Pattern, entry);
        Charge(SizeOf(entry));
        if (entry.Id > member.Profile.Version && entry.Kind is InterestKind.Subscription or InterestKind.Monitor)
            _unannounced.Add(entry.Id);
    }

    private void Remove(long id)
    {
        if (!_entries.Remove(id, out InterestChange? entry))
            return;
        _index.Remove(entry.Pattern, entry);
        _unannounced.Remove(id);
        Charge(-SizeOf(entry));
    }

    private void Charge(long bytes)
    {
        _bytes += bytes;
        network.InterestBytes += bytes;
    }
}
