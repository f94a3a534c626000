using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Signaling;

/// <summary>Sends the mDNS queries of one interface, with known-answer and duplicate-question suppression (RFC 6762 §5.2, §7.1 and §7.3).</summary>
internal sealed class LanQuerier(LanInterface nic, ILanEndpoint sockets, IActorClock clock, Func<TimeSpan> jitter)
{
    private const int MaxKnown = 1_024, MaxJitterScale = 30;

    // Less than the interval of periodic queries, which therefore list nothing, and each of which replaces all others. With longer lists, every
    // member that had lost a different response would send its own. It is also within half the lifetime of the address records.
    private static readonly TimeSpan KnownFor = TimeSpan.FromSeconds(50);

    private readonly SortedDictionary<ulong, MonotonicTime> _knownUntil = [];
    private MonotonicTime _sentAt = MonotonicTime.MinValue;
    private MonotonicTime? _duplicateAt;
    private MonotonicTime _searchingSince;
    private TimeSpan _interval;

    public LanInterface Interface => nic;

    /// <summary>Queries soon, and then at doubling intervals, up to those of <see cref="LanBackoff"/>.</summary>
    public void Restart()
    {
        _searchingSince = clock.Now;
        _interval = LanBackoff.MinInterval / 2;
        _duplicateAt = null;
        clock.Once(this, LanBackoff.Spaced(jitter(), clock.Now - _sentAt), OnDue);
    }

    public void Stop() => clock.Cancel(this);

    /// <summary>Whether this peer's next query would list an instance as a known answer.</summary>
    public bool Knows(ulong name) => _knownUntil.GetValueOrDefault(name) > clock.Now;

    public void OnResponse(IEnumerable<ulong> names)
    {
        foreach (ulong name in names.Where(name => _knownUntil.Count < MaxKnown || _knownUntil.ContainsKey(name)))
            _knownUntil[name] = clock.Now + KnownFor;
    }

    /// <summary>Lets a query replace this peer's next one, unless it suppresses responses that this peer lacks.</summary>
    /// <param name="listed">The number of its known answers.</param>
    /// <param name="unknown">
    /// How many of them this peer lacks. §7.3 allows none, but on Wi-Fi each member loses different responses, and all would send their lists.
    /// Up to a quarter therefore wait for the next periodic query.
    /// </param>
    /// <param name="isLocal">Whether it came from this machine, which receives its own multicast too.</param>
    public void OnQuery(int listed, int unknown, bool isLocal)
    {
        if (4 * unknown <= listed && (!isLocal || clock.Now - _sentAt >= LanBackoff.MinInterval))
            _duplicateAt = clock.Now;
    }

    private void OnDue()
    {
        foreach (ulong expired in _knownUntil.Keys.Where(name => !Knows(name)).ToArray())
            _knownUntil.Remove(expired);
        _interval = TimeSpan.FromTicks(Math.Min(2 * _interval.Ticks, LanBackoff.CapAfter(clock.Now - _searchingSince).Ticks));
        if (_duplicateAt is { } asked)
        {
            // The jitter lets the same member be first again. It is wide, so that of those that miss its query, one asks for all.
            _duplicateAt = null;
            clock.Once(this, asked + _interval + (jitter() * Math.Min(2 * _interval.TotalSeconds, MaxJitterScale)) - clock.Now, OnDue);
            return;
        }

        _sentAt = clock.Now;
        sockets.Refresh();
        foreach (byte[] datagram in LanService.Query(_knownUntil.Keys))
            sockets.Send(nic, datagram);
        clock.Once(this, _interval, OnDue);
    }
}
