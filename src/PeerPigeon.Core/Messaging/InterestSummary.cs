using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>Merges a peer's patterns into wider ones that fit into its announcement. The amortized cost of a change is constant.</summary>
internal sealed class InterestSummary
{
    private const int FullDepth = int.MaxValue;

    // So few patterns are cheap to merge again, and may well fit as they are.
    private const int FewPatterns = 64;

    private readonly SortedDictionary<long, TopicInterest> _interests = [];
    private readonly Dictionary<TopicInterest, SortedSet<long>> _merged = [];      // the versions that each wider pattern stands for
    private ImmutableArray<TopicInterest> _patterns = [];
    private int _depth = FullDepth;
    private int _countAtMerge;
    private bool _hasChanged;

    /// <summary>Whether the last result of <see cref="Summarize"/> matches more topics than the patterns do.</summary>
    public bool IsWidened => _depth != FullDepth;

    /// <summary>Adds a pattern, unless one with its version is present.</summary>
    public void Add(TopicInterest interest)
    {
        if (_interests.TryAdd(interest.Version, interest))
            Merge(interest);
    }

    public void Remove(long version)
    {
        if (!_interests.Remove(version, out TopicInterest? interest))
            return;
        TopicInterest key = KeyOf(interest);
        _merged[key].Remove(version);
        if (_merged[key].Count == 0)
            _merged.Remove(key);
        _hasChanged = true;
    }

    public ImmutableArray<TopicInterest> Summarize()
    {
        if (!_hasChanged)
            return _patterns;
        if (IsWidened && _interests.Count <= Math.Max(FewPatterns, _countAtMerge / 2))
            MergeAll(FullDepth);
        _patterns = List();
        while (_depth > 0 && !MemberProfile.Fits(_patterns))
        {
            int longest = _patterns.Max(interest => interest.Pattern.AsSpan().Count('.') + 1);
            MergeAll(Math.Min(_depth, longest) - 1);
            _patterns = List();
        }

        _hasChanged = false;
        return _patterns;
    }

    private ImmutableArray<TopicInterest> List() =>
        [.. _merged.OrderBy(entry => entry.Value.Min).Select(entry => entry.Key with { Version = entry.Value.Max })];

    private TopicInterest KeyOf(TopicInterest interest) => interest with { Pattern = Topics.Widen(interest.Pattern, _depth), Version = 0 };

    private void Merge(TopicInterest interest)
    {
        TopicInterest key = KeyOf(interest);
        _merged.TryAdd(key, []);
        _merged[key].Add(interest.Version);
        _hasChanged = true;
    }

    private void MergeAll(int depth)
    {
        _depth = depth;
        _countAtMerge = _interests.Count;
        _merged.Clear();
        foreach (TopicInterest interest in _interests.Values)
            Merge(interest);
    }
}
