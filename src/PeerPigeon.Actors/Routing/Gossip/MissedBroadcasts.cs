using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>Finds out which broadcasts this peer did not get, whatever the cause, and reports them.</summary>
/// <remarks>
/// A later sequence number from the same origin reveals a gap. Only neighbours can reveal the loss of an origin's first or last broadcasts: they send
/// ranges when they skip broadcasts, when a link opens, and when they have missed some themselves.
/// </remarks>
/// <param name="mesh">The local peer's identity and settings.</param>
/// <param name="neighbours">The router's open links, which are notified of missed ranges.</param>
/// <param name="application">Gets the reports.</param>
internal sealed class MissedBroadcasts(MeshContext mesh, NetworkName network, Neighbours neighbours, IActorRef application, IActorClock clock)
{
    /// <summary>The uncertainty of a neighbour's join time.</summary>
    public static readonly TimeSpan Margin = TimeSpan.FromSeconds(1);

    // Longer than the repair of a gossip tree takes.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    // A new neighbour repeats its sync request in case it was lost. Repeats within this time are ignored.
    private static readonly TimeSpan RepeatedWithin = TimeSpan.FromSeconds(3);

    private readonly Dictionary<(PeerIdentity Origin, long? Run), Source> _sources = [];
    private MonotonicTime _memberSince = clock.Now;
    private bool _isWatching;

    /// <summary>The first and the latest broadcast that arrived from each origin.</summary>
    public IEnumerable<NumberedBroadcast> FirstAndLatest
    {
        get
        {
            foreach (Source source in _sources.Values)
            {
                if (source.First is not { } first)
                    continue;
                yield return new(source.Origin, first.Number, first.At);
                yield return new(source.Origin, source.Latest, source.LatestAt);
            }
        }
    }

    /// <summary>A broadcast arrived for the first time, or was sent by this peer.</summary>
    /// <param name="acceptedAt">When it was sent, as far as is known.</param>
    /// <returns>If it leaves a gap, the last broadcast that arrived before the gap.</returns>
    public NumberedBroadcast? Add(GossipFrame frame, MonotonicTime acceptedAt)
    {
        if (frame.Sequence is not { } number)
            return null;
        Source source = GetOrAdd(frame.From, number);
        bool leavesGap = source.First is not null && number > source.Latest + 1;
        NumberedBroadcast? beforeGap = leavesGap ? new(source.Origin, source.Latest, source.LatestAt) : null;
        source.Gaps.Add(number, clock.Now);
        if (number == source.Gaps.Highest)
        {
            source.Latest = number;
            source.LatestAt = acceptedAt;
            source.First ??= (number, acceptedAt);
        }

        Watch(source);
        return beforeGap;
    }

    /// <summary>Records that a broadcast exists, so that it is reported if it does not arrive.</summary>
    /// <returns>False if it may have been sent before this peer joined.</returns>
    public bool TryExpect(NumberedBroadcast broadcast)
    {
        if (broadcast.SentAt < _memberSince + Margin)
            return false;
        OnSkipped(new([new(broadcast.Origin, Count: 1, broadcast.Number)]));
        return true;
    }

    /// <summary>Whether a broadcast is known to exist, and has neither arrived nor been reported.</summary>
    public bool Lacks(PeerId origin, long number) =>
        _sources.TryGetValue((origin, number >> SequenceGaps.CounterBits), out Source? source) && source.Gaps.Contains(number);

    /// <summary>Records the broadcasts that a neighbour reports it will not push.</summary>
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

    /// <summary>Responds to a sync request with the range of each origin's broadcasts since the neighbour joined.</summary>
    public void SendLatest(Neighbour neighbour)
    {
        if (clock.Now - neighbour.LatestSentAt < RepeatedWithin)
            return;
        neighbour.LatestSentAt = clock.Now;
        MonotonicTime since = neighbour.Since + Margin;
        SendRanges(neighbour, _sources.Values.Where(source => source.LatestAt >= since).OrderByDescending(source => source.LatestAt).Select(RangeOf));

        BroadcastRange RangeOf(Source source) => source.First is { } first && first.At >= since
            ? new(source.Origin, source.Latest - first.Number + 1, first.Number)
            : new(source.Origin, 1, source.Latest);
    }

    /// <summary>Starts over after the network was suspended. Broadcasts sent in the meantime do not count as missed.</summary>
    public void Reset()
    {
        Report(MonotonicTime.MaxValue);
        _sources.Clear();
        _memberSince = clock.Now;
    }

    private static void SendRanges(Neighbour neighbour, IEnumerable<BroadcastRange> ranges)
    {
        if (!neighbour.Supports(Capabilities.Backlog))
            return;
        ImmutableArray<BroadcastRange> toSend = [.. ranges.Where(range => range.Origin != neighbour.Peer).Take(LinkControl.Skipped.MaxRanges)];
        if (!toSend.IsEmpty)
            neighbour.SendControl(new LinkControl.Skipped(toSend));
    }

    private Source GetOrAdd(PeerId origin, long? number)
    {
        (PeerIdentity, long?) key = (origin, number >> SequenceGaps.CounterBits);
        if (_sources.TryGetValue(key, out Source? source))
            return source;
        int max = mesh.Settings.Gossip.Origins;
        if (_sources.Count >= 2 * max)
        {
            foreach (KeyValuePair<(PeerIdentity, long?), Source> quiet in _sources.OrderBy(entry => entry.Value.LatestAt).Take(max).ToArray())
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

    private void Report(MonotonicTime since)
    {
        List<(BroadcastRange Range, MonotonicTime SentAfter)> lost = [];
        foreach (Source source in _sources.Values.Where(source => !source.IsComplete))
        {
            long? first = source.Gaps.FirstMissing;
            long numbered = source.Gaps.GiveUp(since);
            long count = numbered + source.Unnumbered;
            source.Unnumbered = 0;
            if (count > 0)
                application.Tell(new NetworkRouterProtocol.Missed(new MessagesMissed(source.Origin, network, count)));
            if (numbered > 0 && first is { } from && source.Gaps.IsComplete)
            {
                MonotonicTime sentAfter = source.First is { } earlier && earlier.Number < from ? earlier.At - Margin : _memberSince + Margin;
                lost.Add((new(source.Origin, source.Gaps.Highest - from + 1, from), sentAfter));
            }
        }

        // Members downstream of this peer may have no other way to learn of the loss. Members that joined after the broadcasts were sent are not
        // affected.
        foreach (Neighbour neighbour in neighbours.All)
        {
            bool isLongTimeMember = clock.Now - neighbour.Since > mesh.Settings.Router.SeenWindow;
            // The gap of a long outage may begin before the neighbour joined, so only its end is certain to concern it.
            SendRanges(
                neighbour,
                lost.Where(gap => isLongTimeMember || neighbour.Since <= gap.SentAfter).Select(gap => neighbour.Since <= gap.SentAfter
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
        public (long Number, MonotonicTime At)? First { get; set; }

        /// <summary>The highest number that arrived.</summary>
        public long Latest { get; set; }

        public MonotonicTime LatestAt { get; set; }

        public bool IsComplete => Gaps.IsComplete && Unnumbered == 0;
    }
}
