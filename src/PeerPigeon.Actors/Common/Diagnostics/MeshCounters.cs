using PeerPigeon.Actors.Common;
using PeerPigeon.Core;

namespace PeerPigeon.Actors;

/// <summary>The counters of one mesh. Written by its actors, read from any thread.</summary>
internal sealed class MeshCounters
{
    private readonly long[] _drops = new long[Enum.GetValues<DropReason>().Length];
    private long _delivered;
    private long _forwarded;
    private long _published;
    private long _escalated;
    private readonly long[] _misbehaviours = new long[Enum.GetValues<Misbehaviour>().Length];
    private long _refused;
    private long _idleLinks;
    private long _checked;
    private long _unchecked;

    /// <summary>The gossip counters.</summary>
    public GossipCounters Gossip { get; } = new();

    /// <summary>The document store counters.</summary>
    public DocumentCounters Documents { get; } = new();

    /// <summary>The counters of topics and requests.</summary>
    internal MessagingCounters Messaging { get; } = new();

    /// <summary>The bytes sent and received, by purpose.</summary>
    internal TrafficCounters Traffic { get; } = new();

    /// <summary>The open links for busy sessions and streams.</summary>
    internal OnDemandLinkList OnDemandLinks { get; } = new();

    /// <summary>The DHT counters.</summary>
    public DhtCounters Dht { get; } = new();

    /// <summary>Messages given to the application.</summary>
    public long Delivered => Interlocked.Read(ref _delivered);

    /// <summary>Frames forwarded, counted once per link.</summary>
    public long Forwarded => Interlocked.Read(ref _forwarded);

    /// <summary>Publications that at least one link accepted.</summary>
    public long Published => Interlocked.Read(ref _published);

    /// <summary>Publications that the home router handed to the global one.</summary>
    public long Escalated => Interlocked.Read(ref _escalated);

    /// <summary>Counters for direct messages and routed frames.</summary>
    public RoutingCounters Routing { get; } = new();

    /// <summary>The number of drops for this reason.</summary>
    public long Drops(DropReason reason) => Interlocked.Read(ref _drops[(int)reason]);

    internal void Drop(DropReason reason)
    {
        Interlocked.Increment(ref _drops[(int)reason]);
    }

    /// <summary>Misbehaviours of this kind for which neighbours were penalized.</summary>
    public long Acts(Misbehaviour kind) => Interlocked.Read(ref _misbehaviours[(int)kind]);

    /// <summary>Links closed because the neighbour misbehaved.</summary>
    public long Refused => Interlocked.Read(ref _refused);

    /// <summary>Links closed because they were idle and delivered no frames.</summary>
    public long BarrenLinks => Interlocked.Read(ref _idleLinks);

    /// <summary>Signed frames that were forwarded unchecked, because they exceeded the budget (<c>scoring.checks-per-second</c>).</summary>
    public long UncheckedSignatures => Interlocked.Read(ref _unchecked);

    /// <summary>Signed frames whose signature was checked.</summary>
    public long CheckedSignatures => Interlocked.Read(ref _checked);

    internal void CountMisbehaviour(Misbehaviour kind, int times)
    {
        Interlocked.Add(ref _misbehaviours[(int)kind], times);
    }

    internal void CountRefused()
    {
        Interlocked.Increment(ref _refused);
    }

    internal void CountIdleLink()
    {
        Interlocked.Increment(ref _idleLinks);
    }

    internal void CountCheck(bool wasChecked)
    {
        Interlocked.Increment(ref wasChecked ? ref _checked : ref _unchecked);
    }

    internal void CountDelivered() => Interlocked.Increment(ref _delivered);

    internal void CountForwarded(int links) => Interlocked.Add(ref _forwarded, links);

    internal void CountEscalated() => Interlocked.Increment(ref _escalated);

    internal void CountPublished() => Interlocked.Increment(ref _published);
}
