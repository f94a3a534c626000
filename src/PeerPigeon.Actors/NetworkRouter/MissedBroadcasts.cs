using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Finds out which broadcasts this peer did not get, whatever the cause, and reports them.</summary>
/// <remarks>
/// A later sequence number of the same origin shows a gap. The loss of an origin's first or last broadcasts shows only in what neighbours say:
/// when they skip some, when a link opens, and when they have missed some themselves.
/// </remarks>
/// <param name="mesh">Who we are.</param>
/// <param name="network">The network.</param>
/// <param name="neighbours">Are told.</param>
/// <param name="application">Gets the reports.</param>
/// <param name="clock">When to report.</param>
internal sealed class MissedBroadcasts(MeshContext mesh, NetworkName network, Neighbours neighbours, IActorRef application, IActorClock clock)
{
    // Longer than the repair of a gossip tree takes.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    // Nobody knows more exactly when a neighbour joined.
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(1);

    // A new neighbour repeats its question, in case that it was lost.
    private static readonly TimeSpan RepeatedWithin = TimeSpan.FromSeconds(3);

    private readonly Dictionary<(PeerIdentity Origin, long? Run), Source> _sources = [];
    private DateTimeOffset _memberSince = clock.Now;
    private bool _isWatching;

    /// <summary>A broadcast arrived for the first time, or was sent by this peer.</summary>
    /// <param name="frame">The broadcast.</param>
    /// <param name="acceptedAt">When it was sent, as far as is known.</param>
    public void Add(GossipFrame frame, DateTimeOffset acceptedAt)
    {
        if (frame.Sequence is not { } number)
            return;
        Source source = GetOrAdd(frame.From, number);
        source.Gaps.Add(number, clock.Now);
        if (number == source.Gaps.Highest)
        {
            (source.Latest, source.LatestAt) = (number, acceptedAt);
            source.First ??= (number, acceptedAt);
        }

        Watch(source);
    }

    /// <summary>A neighbour names broadcasts that it will not push.</summary>
    public void OnSkipped(LinkControl.Skipped skipped)
    {
        foreach (BroadcastRange range in skipped.Ranges.Where(range => !range.Origin.SameBytes(mesh.Self)))
        {
            Source source = GetOrAdd(range.Origin, range.First);
            if (range.First is { } first)
                source.Gaps.Expect(first, first + range.Count - 1, clock.Now);
            else
                source.Unnumbered += range.Count;
            Watch(source);
        }
    }

    /// <summary>A neighbour has asked what it missed. It is told of each origin's broadcasts since it became a member.</summary>
    public void TellLatest(Neighbour neighbour)
    {
        if (clock.Now - neighbour.ToldOfLatestAt < RepeatedWithin)
            return;
        neighbour.ToldOfLatestAt = clock.Now;
        DateTimeOffset since = neighbour.Since + Margin;
        Tell(neighbour, _sources.Values.Where(source => source.LatestAt >= since).OrderByDescending(source => source.LatestAt).Select(RangeOf));

        BroadcastRange RangeOf(Source source) => source.First is { } first && first.At >= since
            ? new(source.Origin, source.Latest - first.Number + 1, first.Number)
            : new(source.Origin, 1, source.Latest);
    }

    /// <summary>This peer is a member again. What was sent meanwhile was not for it.</summary>
    public void Reset()
    {
        Report(DateTimeOffset.MaxValue);
        _sources.Clear();
        _memberSince = clock.Now;
    }

    private static void Tell(Neighbour neighbour, IEnumerable<BroadcastRange> ranges)
    {
        if (!neighbour.Takes(Capabilities.Backlog))
            return;
        ImmutableArray<BroadcastRange> told = [.. ranges.Where(range => range.Origin != neighbour.Peer).Take(LinkControl.Skipped.MaxRanges)];
        if (!told.IsEmpty)
            neighbour.Tell(new LinkControl.Skipped(told));
    }

    private Source GetOrAdd(PeerId origin, long? number)
    {
        (PeerIdentity, long?) key = (origin, number >> SequenceGaps.CounterBits);
        if (_sources.TryGetValue(key, out Source? source))
            return source;
        int most = mesh.Settings.Gossip.Origins;
        if (_sources.Count >= 2 * most)
        {
            foreach (KeyValuePair<(PeerIdentity, long?), Source> quiet in _sources.OrderBy(entry => entry.Value.LatestAt).Take(most).ToArray())
                _sources.Remove(quiet.Key);
        }

        return _sources[key] = new(origin);
    }

    private void Watch(Source source)
    {
        if (_isWatching || source.IsComplete)
            return;
        _isWatching = true;
        clock.Every("missed", Timeout / 4, () => Report(clock.Now - Timeout));
    }

    private void Report(DateTimeOffset since)
    {
        List<(BroadcastRange Range, DateTimeOffset SentAfter)> lost = [];
        foreach (Source source in _sources.Values.Where(source => !source.IsComplete))
        {
            long? first = source.Gaps.FirstMissing;
            long numbered = source.Gaps.GiveUp(since), count = numbered + source.Unnumbered;
            source.Unnumbered = 0;
            if (count > 0)
                application.Tell(new NetworkRouterProtocol.Missed(new(source.Origin, network, count)));
            if (numbered > 0 && first is { } from && source.Gaps.IsComplete)
            {
                DateTimeOffset sentAfter = source.First is { } earlier && earlier.Number < from ? earlier.At - Margin : _memberSince + Margin;
                lost.Add((new(source.Origin, source.Gaps.Highest - from + 1, from), sentAfter));
            }
        }

        // Members behind this peer may have no other way to learn of them. They concern none that joined after they were sent.
        foreach (Neighbour neighbour in neighbours.All)
        {
            bool isLongHere = clock.Now - neighbour.Since > mesh.Settings.Router.SeenWindow;
            // The gap of a long outage may begin before the neighbour joined, so only its end is certain to concern it.
            Tell(
                neighbour,
                lost.Where(gap => isLongHere || neighbour.Since <= gap.SentAfter).Select(gap => neighbour.Since <= gap.SentAfter
                    ? gap.Range
                    : new(gap.Range.Origin, 1, gap.Range.First + gap.Range.Count - 1)));
        }

        if (_sources.Values.All(source => source.IsComplete))
        {
            _isWatching = false;
            clock.Cancel("missed");
        }
    }

    private sealed class Source(PeerId origin)
    {
        public PeerId Origin => origin;

        public SequenceGaps Gaps { get; } = new();

        /// <summary>Skipped broadcasts of an origin that does not number them.</summary>
        public long Unnumbered { get; set; }

        /// <summary>The first broadcast that arrived, and when it was sent.</summary>
        public (long Number, DateTimeOffset At)? First { get; set; }

        /// <summary>The highest number that arrived.</summary>
        public long Latest { get; set; }

        public DateTimeOffset LatestAt { get; set; }

        public bool IsComplete => Gaps.IsComplete && Unnumbered == 0;
    }
}
