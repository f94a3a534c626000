using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>The router's state for one open link: the neighbour's capabilities, gossip slot, pending ids, backlog and rate limits.</summary>
internal sealed class Neighbour(PeerId peer, IActorRef link, MonotonicTime openedAt)
{
    // At these rates per second, the neighbour may evict an advertised frame within seconds, or refuse it because of gossip.serve-bytes.
    private const int BusyFrames = 256;
    private const int BusyBytes = 256 * 1024;

    private readonly List<KeptFrame> _pending = [];
    private readonly List<KeptFrame> _deferred = [];
    private readonly RateLimit _syncs = new(perSecond: 1, burst: 8);
    private ImmutableArray<string> _capabilities = [];
    private string? _cachedCapability;
    private bool _cachedSupport;
    private MonotonicTime _servedSince;
    private long _served;
    private MonotonicTime _receivedSince;
    private int _receivedFrames;
    private int _receivedBytes;

    public PeerId Peer => peer;

    /// <summary>Whether the link is sealed, so that only the neighbour can have written what arrives on it.</summary>
    public bool IsSealed { get; init; }

    public LinkRole Role { get; init; }

    /// <summary>Whether the neighbour exchanges frame ids. A leaf does so without a slot, because a server has more leaves than slots.</summary>
    public bool UsesLazyGossip => Slot != LinkSet.None || (Role == LinkRole.Leaf && IsNative);

    /// <summary>The origins whose frames this neighbour, if it is a leaf, gets from its other uplink.</summary>
    public HashSet<PeerIdentity> PrunedOrigins => field ??= [];

    /// <summary>
    /// The neighbour's index in every <see cref="LinkSet"/>, or <see cref="LinkSet.None"/> until it declares support for lazy gossip.
    /// </summary>
    public int Slot { get; set; } = LinkSet.None;

    /// <summary>Whether the neighbour has declared its capabilities. A legacy peer never does.</summary>
    public bool IsNative { get; private set; }

    public PeerFeatures Features { get; private set; }

    /// <summary>Whether the neighbour acknowledges or refuses each routed frame.</summary>
    public bool AcksHops { get; private set; }

    /// <summary>Whether the neighbour signs its frames.</summary>
    public bool Signs { get; private set; }

    /// <summary>Whether the neighbour can decrypt messages encrypted for it.</summary>
    public bool OpensMessages { get; private set; }

    /// <summary>Limits key exchange responses to a legacy peer.</summary>
    public RateLimit KeyAnswers { get; } = new(perSecond: 0.1, burst: 4);

    /// <summary>Whether this legacy neighbour has ever proved receipt of a direct message.</summary>
    public bool HasShownReceipt { get; set; }

    /// <summary>Whether all gossip from the neighbour is dropped.</summary>
    public bool IsGraylisted { get; set; }

    /// <summary>
    /// Since when the neighbour has been in the network without interruption. Until it reports that, the time at which the link opened.
    /// </summary>
    public MonotonicTime Since { get; set; } = openedAt;

    /// <summary>Whether the neighbour has been notified that its unsigned frames are dropped.</summary>
    public bool IsNotifiedOfMissingKey { get; set; }

    /// <summary>The number of sync requests still to send. They are repeated because they can be lost.</summary>
    public int RemainingSyncs { get; set; }

    /// <summary>The number of frames that the neighbour delivered first and has not yet been credited for.</summary>
    public int FirstDeliveries { get; set; }

    /// <summary>The number of ids waiting to be advertised.</summary>
    public int Pending => _pending.Count + _deferred.Count;

    /// <summary>When the link was last full or delivered a burst.</summary>
    public MonotonicTime BusyAt { get; set; } = MonotonicTime.MinValue;

    /// <summary>When the neighbour last reported a backlog for this peer.</summary>
    public MonotonicTime BehindAt { get; set; } = MonotonicTime.MinValue;

    /// <summary>Broadcasts that wait here for the neighbour.</summary>
    public NeighbourBacklog Backlog { get; } = new();

    /// <summary>When the neighbour was last sent the latest sequence number of each origin.</summary>
    public MonotonicTime LatestSentAt { get; set; } = MonotonicTime.MinValue;

    /// <summary>Whether the neighbour currently has a backlog for this peer.</summary>
    public bool IsSlow(MonotonicTime now) => now - BehindAt < TimeSpan.FromSeconds(3);

    /// <summary>Whether the neighbour had a backlog for this peer in the last minute.</summary>
    public bool WasSlow(MonotonicTime now) => now - BehindAt < TimeSpan.FromMinutes(1);

    /// <summary>Stores the neighbour's capabilities. It is sent only frames that they cover.</summary>
    public void SetCapabilities(ImmutableArray<string> capabilities)
    {
        _capabilities = capabilities;
        _cachedCapability = null;
        IsNative = true;
        Features = PeerFeatures.Of(capabilities);
        AcksHops = capabilities.Contains(Capabilities.Routing);
        Signs = capabilities.Contains(Capabilities.Signatures);
        OpensMessages = capabilities.Contains(Capabilities.Hpke);
    }

    /// <summary>Whether the neighbour has identified itself as native, or has had time to do so.</summary>
    public bool IsKindKnown(MonotonicTime now) => IsNative || now - Since >= Neighbours.HelloTimeout;

    /// <summary>Counts a received frame to detect bursts.</summary>
    public void CountReceived(int bytes, MonotonicTime now)
    {
        if (now - _receivedSince >= TimeSpan.FromSeconds(1))
        {
            _receivedSince = now;
            _receivedFrames = 0;
            _receivedBytes = 0;
        }

        _receivedFrames++;
        _receivedBytes += bytes;
        if (_receivedFrames >= BusyFrames || _receivedBytes >= BusyBytes)
            BusyAt = now;
    }

    /// <summary>Whether the neighbour has the capability. Null stands for frames that every peer supports.</summary>
    public bool Supports(string? capability)
    {
        // Cached: this is called per link and frame, mostly with the same capability.
        if (capability is null || ReferenceEquals(capability, _cachedCapability))
            return capability is null || _cachedSupport;
        _cachedCapability = capability;
        _cachedSupport = _capabilities.Contains(capability);
        return _cachedSupport;
    }

    /// <summary>Whether the neighbour is sent broadcasts of this subtype. A leaf gets none that maintain the overlay.</summary>
    public bool Receives(string subtype) =>
        Supports(Subtypes.CapabilityFor(subtype)) && (Role != LinkRole.Leaf || subtype is not (Subtypes.Member or Subtypes.Search));

    /// <summary>Whether the neighbour was a member when the frame was published. A leaf offers its uplinks only its own frames.</summary>
    public bool Needs(KeptFrame frame)
    {
        bool wasMember = Since <= frame.AcceptedAt;
        bool isOffered = peer != frame.Origin && (Role != LinkRole.Uplink || frame.Hops == 0);
        return wasMember && isOffered && Receives(frame.Subtype);
    }

    /// <summary>Whether the neighbour needs the frame, and has sent neither the frame nor its id.</summary>
    public bool Lacks(KeptFrame frame) => Slot != LinkSet.None && !frame.Known.Contains(Slot) && Needs(frame);

    public void Send(RemotePeerProtocol.SendFrame frame) => link.Tell(frame);

    /// <summary>Sends a direct message to this legacy neighbour, followed by a query that proves its receipt.</summary>
    public void SendDatagram(Unicast datagram) =>
        link.Tell(datagram.IsBulk ? new RemotePeerProtocol.SendBulk(datagram.ToFrame()) : new RemotePeerProtocol.SendFrame(datagram.ToFrame()));

    public void SendForReceipt(ReadOnlyMemory<byte> utf8, FrameId message) => link.Tell(new RemotePeerProtocol.SendForReceipt(utf8, message));

    public void SendControl(LinkControl notice) => Send(new RemotePeerProtocol.SendFrame(notice.Encode()) { IsControl = true });

    /// <summary>Adds a frame's id to the next batch.</summary>
    /// <param name="frame">The frame to advertise.</param>
    /// <param name="canWait">Whether the id may wait for the next round.</param>
    public void Add(KeptFrame frame, bool canWait) => (canWait ? _deferred : _pending).Add(frame);

    /// <summary>Sends all queued ids, and returns their number.</summary>
    /// <param name="advertisesAll">Whether to include deferred ids of frames that the neighbour is now known to have.</param>
    public int Flush(bool advertisesAll, MonotonicTime now)
    {
        foreach (KeptFrame frame in _deferred)
        {
            if (advertisesAll || !frame.Known.Contains(Slot))
                _pending.Add(frame);
        }

        _deferred.Clear();
        return FlushUrgent(now);
    }

    /// <summary>Sends the ids that cannot wait for the next round, and returns their number.</summary>
    public int FlushUrgent(MonotonicTime now)
    {
        int count = _pending.Count;
        if (count == 0)
            return 0;
        var ids = ImmutableArray.CreateBuilder<FrameId>(count);
        var hops = ImmutableArray.CreateBuilder<int>(count);
        var ages = ImmutableArray.CreateBuilder<int>(count);
        var old = false;
        foreach (KeptFrame frame in _pending)
        {
            double age = (now - frame.AcceptedAt).TotalMilliseconds;
            old |= age >= 1000;
            ids.Add(frame.Id);
            hops.Add(frame.Hops);
            ages.Add((int)Math.Clamp(age, 0, int.MaxValue));
        }

        SendControl(new LinkControl.Have(ids.MoveToImmutable(), hops.MoveToImmutable(), old ? ages.MoveToImmutable() : []));
        _pending.Clear();
        return count;
    }

    /// <summary>Rate-limits the neighbour's sync requests, because each one scans the whole history.</summary>
    public bool MaySync(MonotonicTime now) => _syncs.TryTake(now);

    /// <summary>Whether the neighbour may pull this many more bytes in the current second.</summary>
    public bool MayPull(int bytes, long max, MonotonicTime now)
    {
        if (now - _servedSince >= TimeSpan.FromSeconds(1))
        {
            _servedSince = now;
            _served = 0;
        }

        if (_served > 0 && _served + bytes > max)
            return false;
        _served += bytes;
        return true;
    }
}
