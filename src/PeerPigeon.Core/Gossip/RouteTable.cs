using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>A bounded table that maps each origin to the neighbours its frames arrived through, preferred neighbour first.</summary>
internal sealed class RouteTable
{
    /// <summary>Neighbours remembered for one origin.</summary>
    public const int MaxNextHops = 3;

    /// <summary>The hop count assumed when it is unknown: the maximum.</summary>
    public const int UnknownLinks = GossipFrame.InitialTtl;

    private readonly int _capacity;
    private readonly Dictionary<PeerIdentity, LinkedListNode<Route>> _byOrigin = [];
    private readonly LinkedList<Route> _byAge = [];

    /// <param name="capacity">The maximum number of origins. The oldest entry is evicted first.</param>
    public RouteTable(int capacity)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(capacity, 1);
        _capacity = capacity;
    }

    public int Count => _byOrigin.Count;

    public Route? Find(PeerId origin) => _byOrigin.TryGetValue(origin, out LinkedListNode<Route>? node) ? node.Value : null;

    /// <summary>Returns an origin's route, creating it if needed, and marks it as most recently learned.</summary>
    public Route Touch(PeerId origin, MonotonicTime now)
    {
        if (_byOrigin.TryGetValue(origin, out LinkedListNode<Route>? node))
            _byAge.Remove(node);
        else
        {
            if (_byOrigin.Count >= _capacity)
            {
                _byOrigin.Remove(_byAge.First!.Value.Origin);
                _byAge.RemoveFirst();
            }

            node = new(new(origin));
            _byOrigin.Add(origin, node);
        }

        _byAge.AddLast(node);
        node.Value.At = now;
        return node.Value;
    }

    /// <summary>Removes a neighbour from every route.</summary>
    /// <param name="keepEmpty">Whether to keep origins that have no next hop left.</param>
    public void ForgetNeighbour(PeerId neighbour, bool keepEmpty)
    {
        for (LinkedListNode<Route>? node = _byAge.First; node is not null;)
        {
            LinkedListNode<Route>? next = node.Next;
            if (node.Value.Remove(neighbour) && node.Value.Hops.Count == 0 && !keepEmpty)
            {
                _byOrigin.Remove(node.Value.Origin);
                _byAge.Remove(node);
            }

            node = next;
        }
    }

    /// <summary>The next hops towards one origin.</summary>
    internal sealed class Route(PeerId origin)
    {
        public PeerId Origin => origin;

        public List<PeerId> Hops { get; } = new(1);

        // The hop count to the origin through each neighbour.
        private List<int> Links { get; } = new(1);

        /// <summary>The frame from which the hops were learned. Another neighbour that delivers the same frame is an alternative.</summary>
        public FrameId? Frame { get; private set; }

        public MonotonicTime At { get; set; }

        public bool ClaimsKey { get; set; }

        /// <summary>The freshness of the origin's signed announcement.</summary>
        public (long Incarnation, long Sequence) Freshness { get; set; } = (long.MinValue, long.MinValue);

        /// <summary>The timestamp of the origin's last signed frame that updated the route, by the origin's clock.</summary>
        public long SignedAt { get; set; } = long.MinValue;

        /// <summary>The neighbour that delivered a reply after another one had failed, and when.</summary>
        public (PeerId Hop, MonotonicTime At)? Proved { get; set; }

        public int LinksOf(PeerId hop) => Hops.IndexOf(hop) is var at && at < 0 ? RouteTable.UnknownLinks : Links[at];

        public bool IsShorterThan(int links) => Links.Count > 0 && Links[0] < links;

        public void Begin(FrameId? frame, PeerId neighbour, int links)
        {
            Hops.Clear();
            Links.Clear();
            Prefer(frame, neighbour, links);
        }

        /// <summary>Moves a neighbour to the front.</summary>
        public void Prefer(FrameId? frame, PeerId neighbour, int links)
        {
            Frame = frame;
            Remove(neighbour);
            Insert(0, neighbour, links);
        }

        /// <summary>Moves a neighbour to the back.</summary>
        public void Demote(PeerId neighbour)
        {
            int links = LinksOf(neighbour);
            if (Remove(neighbour))
                Insert(Hops.Count, neighbour, links);
            if (Proved?.Hop == neighbour)
                Proved = null;
        }

        /// <summary>
        /// Adds an alternative after the first hop, ordered by distance. Skips a neighbour farther from the origin than we are, since its path leads
        /// through us.
        /// </summary>
        public void TryAdd(PeerId neighbour, int links)
        {
            if (Hops.Contains(neighbour) || (Hops.Count > 0 && links > Links[0] + 1))
                return;
            int at = Math.Min(1, Hops.Count);
            while (at < Hops.Count && Links[at] <= links)
                at++;
            Insert(at, neighbour, links);
        }

        public bool Remove(PeerId neighbour)
        {
            int at = Hops.IndexOf(neighbour);
            if (at < 0)
                return false;
            Hops.RemoveAt(at);
            Links.RemoveAt(at);
            return true;
        }

        private void Insert(int at, PeerId neighbour, int links)
        {
            Hops.Insert(at, neighbour);
            Links.Insert(at, links);
            if (Hops.Count <= MaxNextHops)
                return;
            Hops.RemoveAt(MaxNextHops);
            Links.RemoveAt(MaxNextHops);
        }
    }
}
