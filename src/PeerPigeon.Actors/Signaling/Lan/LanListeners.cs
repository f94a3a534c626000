using System.Collections.Immutable;
using System.Net;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Signaling;

/// <summary>The listener of another member, and how the attempts to reach it have gone.</summary>
internal sealed class LanListener(LanInstance instance, ImmutableArray<IPAddress> addresses)
{
    public LanInstance Instance => instance;

    public ImmutableArray<IPAddress> Addresses { get; set; } = addresses;

    /// <summary>The member behind it; null until a session has proven that in this run.</summary>
    public PeerId? Peer { get; init; }

    /// <summary>When it last had a session: the greatest time while it has one, the least for an earlier run, and null for never.</summary>
    public MonotonicTime? MetAt { get; set; }

    /// <summary>Whether it has advertised or opened a session since this machine last started or moved.</summary>
    public bool IsInThisLan { get; set; }

    public bool IsDialing { get; set; }

    /// <summary>The dials that have failed since it was found or had a session.</summary>
    public int Failures { get; set; }

    /// <summary>When it was found, or lost its last session.</summary>
    public MonotonicTime WaitingSince { get; set; }

    public MonotonicTime RetryAt { get; set; }
}

/// <summary>The bounded table of the members' listeners in the LAN. It decides which of them to dial.</summary>
/// <remarks>
/// The random instance names form a ring, on which each peer keeps a session with its next few successors that answer. That connects any number of
/// members with a few sessions each. There is also a ring without the leaves, and one of the servers, so that every leaf meets those that serve it.
/// </remarks>
internal sealed class LanListeners
{
    private const int Successors = 3, Capacity = 512, MaxAddresses = 8, MaxRemembered = 16;

    private static readonly TimeSpan MinRetry = TimeSpan.FromSeconds(1), UnmetAge = TimeSpan.FromMinutes(10), MetAge = TimeSpan.FromDays(7);

    private readonly List<LanListener> _all;

    /// <summary>Starts with the listeners of an earlier run.</summary>
    public LanListeners(ImmutableArray<RememberedListener> remembered, MonotonicTime now) =>
        _all = [.. remembered.Select(one => new LanListener(one.Instance, one.Addresses)
        {
            MetAt = MonotonicTime.MinValue,
            WaitingSince = now,
        })];

    /// <summary>The listeners to keep for the next run: those that had a session most recently.</summary>
    public ImmutableArray<RememberedListener> ToRemember() =>
    [
        .. _all.Where(one => one is { MetAt: not null, Instance.Port: > 0 })
            .OrderByDescending(one => one.MetAt).Take(MaxRemembered)
            .OrderBy(one => one.Instance.Name).Select(one => new RememberedListener(one.Instance, one.Addresses)),
    ];

    public void OnAdvertised(LanAdvertisement advertisement, ulong ownName, MonotonicTime now)
    {
        if (_all.Find(one => one.Instance.Name == advertisement.Instance.Name) is not { } known)
        {
            if (!advertisement.IsGoodbye && !advertisement.Addresses.IsEmpty)
                Add(new LanListener(advertisement.Instance, advertisement.Addresses) { WaitingSince = now, IsInThisLan = true }, ownName);
        }
        else if (advertisement.IsGoodbye)
        {
            // The listener stays known, in case it returns at the same port while multicast is filtered.
            known.Failures++;
            known.RetryAt = now + LanBackoff.PromptCap;
            if (known.MetAt is null)
                _all.Remove(known);
        }
        else
        {
            // The first addresses stay: an instance that moves takes a new name, and anyone can repeat its tag with others.
            known.Addresses = [.. known.Addresses.Union(advertisement.Addresses).Take(MaxAddresses)];
            known.IsInThisLan = true;
            if (known.RetryAt > now + MinRetry)
                known.RetryAt = now + MinRetry;
        }
    }

    /// <summary>Records a session. It replaces any entry with the same member, name or port.</summary>
    public void OnOpened(LanHello hello, IPAddress remote, ulong ownName)
    {
        IEnumerable<IPAddress> others = _all.Find(one => one.Instance.Name == hello.Instance.Name)?.Addresses ?? [];
        ImmutableArray<IPAddress> addresses = [.. others.Prepend(remote).Distinct().Take(MaxAddresses)];
        _all.RemoveAll(one => one.Peer == hello.Peer || one.Instance.Name == hello.Instance.Name || HasSameEndpoint(one));
        Add(new LanListener(hello.Instance, addresses) { Peer = hello.Peer, MetAt = MonotonicTime.MaxValue, IsInThisLan = true }, ownName);

        bool HasSameEndpoint(LanListener one) => one.Instance.Port == hello.Instance.Port && one.Addresses.Contains(remote);
    }

    /// <summary>Records that the last session with a member has closed.</summary>
    public void OnClosed(PeerId peer, MonotonicTime now)
    {
        if (_all.Find(one => one.Peer == peer) is not { } lost)
            return;
        lost.MetAt = now;
        lost.WaitingSince = now;
        if (lost.RetryAt < now + MinRetry)
            lost.RetryAt = now + MinRetry;

        // A peer without a state directory never returns at its port. An address that has left many listeners behind gives one up first.
        LanListener[] absent = [.. _all.Where(one => one.MetAt < MonotonicTime.MaxValue)];
        if (absent.Length > MaxRemembered)
            _all.Remove(absent.MinBy(one => (-absent.Count(other => other.Addresses.Intersect(one.Addresses).Any()), one.MetAt))!);
    }

    /// <summary>Records a failed dial. The pause grows with the outage, so that it ends within a fraction of the time that it has lasted.</summary>
    public void OnFailed(LanListener listener, MonotonicTime now)
    {
        TimeSpan waited = now - listener.WaitingSince;
        listener.Failures++;
        listener.RetryAt = now + TimeSpan.FromTicks(Math.Clamp(waited.Ticks / 8, MinRetry.Ticks, LanBackoff.CapAfter(waited).Ticks));
        if (waited > (listener.MetAt is null ? UnmetAge : MetAge))
            _all.Remove(listener);
    }

    public bool Contains(LanListener listener) => _all.Contains(listener);

    public void Remove(LanListener listener) => _all.Remove(listener);

    public void OnMoved() => _all.ForEach(listener => listener.IsInThisLan = false);

    /// <summary>Ends all pauses, because this machine's addresses have changed.</summary>
    public void RetryNow(MonotonicTime now)
    {
        foreach (LanListener listener in _all)
            listener.RetryAt = now;
    }

    /// <summary>The listeners with which this peer wants a session: on each ring, all up to the last of the successors that answer.</summary>
    public IEnumerable<LanListener> Wanted(ulong ownName, Func<LanListener, bool> isCandidate)
    {
        LanListener[] ring = [.. _all.Where(isCandidate).OrderBy(one => Distance(ownName, one))];
        for (int rank = LanInstance.MaxRank; rank >= 0; rank--)
        {
            var answering = 0;
            foreach (LanListener listener in ring.Where(one => one.Instance.Rank >= rank).TakeWhile(_ => answering < Successors))
            {
                answering += listener.Failures == 0 ? 1 : 0;
                yield return listener;
            }
        }
    }

    private static ulong Distance(ulong ownName, LanListener listener) => unchecked(listener.Instance.Name - ownName);

    private void Add(LanListener listener, ulong ownName)
    {
        _all.Add(listener);
        if (_all.Count > Capacity)
            _all.Remove(_all.MaxBy(one => (one.Failures > 0, -one.Instance.Rank, Distance(ownName, one)))!);
    }
}
