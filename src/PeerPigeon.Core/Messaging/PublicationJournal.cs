using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Counts a peer's publications by topic and time, in bounded memory. The count for a pattern is that pattern's sequence number.</summary>
/// <remarks>
/// Totals are exact. Times are kept in an exponential histogram, so older ones are coarser. Beyond <see cref="MaxTopics"/>, the least recently used
/// topics merge into patterns such as <c>job.*</c>, which still count for the subscriptions that cover them.
/// </remarks>
/// <param name="id">Distinguishes these sequence numbers from those of the peer's other runs and networks.</param>
internal sealed class PublicationJournal(long id)
{
    public const int MaxTopics = 4096;

    private readonly Dictionary<string, History> _topics = new(Topics.Comparer);

    // Hashing normalizes the topic, which a run of publications needs only once.
    private (string Topic, History History) _last;

    public long Id => id;

    public GroupLedger Groups { get; } = new();

    public int TopicCount => _topics.Count;

    public void Add(string topic, MonotonicTime now)
    {
        if (topic != _last.Topic)
            _last = (topic, HistoryOf(topic, now));
        _last.History.Add(now);
    }

    public long Count(string pattern) => Matching(pattern).Sum(history => history.Total);

    public long CountSince(string pattern, MonotonicTime time) => Matching(pattern).Sum(history => history.Since(time));

    private History HistoryOf(string topic, MonotonicTime now)
    {
        if (_topics.TryGetValue(topic, out History? history))
            return history;
        if (_topics.Count >= MaxTopics)
            MergeOldest(now);
        return _topics[topic] = new();
    }

    private IEnumerable<History> Matching(string pattern) => Topics.HasWildcard(pattern)
        ? _topics.Where(topic => Topics.Matches(pattern, topic.Key)).Select(topic => topic.Value)
        : _topics.TryGetValue(pattern, out History? history) ? [history] : [];

    // The token with the most distinct values is probably an id, for which subscriptions use a wildcard.
    private void MergeOldest(MonotonicTime now)
    {
        (string[] Tokens, History History)[] oldest =
            [.. _topics.OrderBy(topic => topic.Value.Last).Take(MaxTopics / 2).Select(topic => (topic.Key.Split('.'), topic.Value))];
        Array.ForEach(oldest, topic => _topics.Remove(string.Join('.', topic.Tokens)));
        IGrouping<string, History>[] merged;
        while ((merged = [.. oldest.GroupBy(topic => string.Join('.', topic.Tokens), topic => topic.History)]).Length > MaxTopics / 4)
        {
            IGrouping<(int Length, int Index), string[]> widest = oldest
                .SelectMany(topic => topic.Tokens.Select((_, index) => (topic.Tokens, Index: index)))
                .GroupBy(token => (token.Tokens.Length, token.Index), token => token.Tokens)
                .MaxBy(column => column.Select(tokens => tokens[column.Key.Index]).Distinct().Count())!;
            foreach (string[] tokens in widest)
                tokens[widest.Key.Index] = "*";
        }

        foreach (IGrouping<string, History> same in merged)
            _topics[same.Key] = History.Merge(_topics.TryGetValue(same.Key, out History? known) ? same.Append(known) : same, now);
    }

    private sealed class History
    {
        private const int MinBuckets = 64;

        // Two buckets merge if they begin within this share of their age. That leaves about 100 for a year.
        private const double MaxSpan = 0.25;
        private static readonly TimeSpan Resolution = TimeSpan.FromMilliseconds(1);

        private readonly List<TimedCount> _buckets = [];
        private int _capacity = MinBuckets;

        public long Total { get; private set; }

        public MonotonicTime Last { get; private set; }

        public static History Merge(IEnumerable<History> histories, MonotonicTime now)
        {
            History merged = new();
            merged._buckets.AddRange(histories.SelectMany(history => history._buckets).OrderBy(bucket => bucket.First));
            merged.Total = merged._buckets.Sum(bucket => bucket.Count);
            merged.Last = merged._buckets.Max(bucket => bucket.Last);
            merged.Compact(now);
            return merged;
        }

        public void Add(MonotonicTime now)
        {
            Total = Total + 1;
            Last = now;
            if (_buckets is [.., var last] && now - last.First < Resolution)
            {
                _buckets[^1] = last.Merge(new(now));
                return;
            }

            if (_buckets.Count >= _capacity)
                Compact(now);
            _buckets.Add(new(now));
        }

        public long Since(MonotonicTime time) => time > Last ? 0 : _buckets.Sum(bucket => bucket.Since(time));

        private void Compact(MonotonicTime now)
        {
            var kept = 0;
            for (var i = 1; i < _buckets.Count; i++)
            {
                TimedCount next = _buckets[i];
                if (next.First - _buckets[kept].First <= (now - next.First) * MaxSpan)
                    _buckets[kept] = _buckets[kept].Merge(next);
                else
                    _buckets[++kept] = next;
            }

            _buckets.RemoveRange(kept + 1, _buckets.Count - kept - 1);
            _capacity = _buckets.Count + MinBuckets;
        }
    }
}
