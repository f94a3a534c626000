using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>A topic, for the subscriptions that a member added after one version of its profile and up to another.</summary>
internal readonly record struct TopicScope(string Topic, long After, long Version)
{
    public static TopicScope None { get; } = new("", 0, 0);
}

/// <summary>Works out where each of a member's subscriptions stands in this peer's sequence of publications.</summary>
/// <param name="askedAt">
/// When the list was requested. Counting their ages from then makes them a little older, as the member's own filter does.
/// </param>
internal sealed class SequenceReport(SessionMessage.SubscriptionList list, MonotonicTime askedAt)
{
    private readonly TopicIndex<int> _indexes = new(list.Entries.Select((entry, index) => (entry.Pattern, index)));
    private readonly (long All, long SinceOpened)[] _pending = new (long, long)[list.Entries.Count];

    public MonotonicTime FirstOpenedAt { get; } =
        list.Entries.Count == 0 ? MonotonicTime.MaxValue : askedAt - list.Entries.Max(entry => entry.Age);

    /// <summary>Leaves out publications that the member will still receive, or be notified of.</summary>
    public void AddPending(TopicScope scope, TimedCount publications)
    {
        foreach (int index in _indexes.Match(scope.Topic))
        {
            (_, long version, TimeSpan age) = list.Entries[index];
            if (version <= scope.After || version > scope.Version)
                continue;
            _pending[index].All += publications.Count;
            _pending[index].SinceOpened += publications.Since(askedAt - age);
        }
    }

    /// <param name="journal">Counts the publications.</param>
    /// <param name="isCounted">False for a pattern with topics that the member may not read. They would count as missed.</param>
    public SessionMessage.Positions ToMessage(PublicationJournal journal, Func<string, bool> isCounted) => new(
    [
        .. list.Entries.Zip(_pending, (entry, pending) => !isCounted(entry.Pattern) ? (0, 0) :
            (journal.Count(entry.Pattern) - pending.All, journal.CountSince(entry.Pattern, askedAt - entry.Age) - pending.SinceOpened)),
    ]);
}
