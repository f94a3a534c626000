using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>Manages the links of a simulated legacy peer: it makes and accepts offers, and evicts the farthest neighbour for a closer one.</summary>
internal sealed class LegacyLinks(PeerId self, NetworkName network, LegacySignaling signaling)
{
    public const int MaxPeers = 3;

    /// <summary>With fewer open links than this, it offers to any known peer.</summary>
    public const int Floor = 3;

    private const int TriesPerTarget = 3;

    private readonly SortedDictionary<PeerId, LegacyLink> _all = [];
    private readonly HashSet<PeerId> _attempting = [];      // a handshake that fails leaves its target in here
    private readonly Dictionary<PeerId, int> _tries = [];

    /// <summary>A link opened.</summary>
    public event Action<PeerId>? Opened;

    /// <summary>A peer was tried too often. It is forgotten until it is discovered again.</summary>
    public event Action<PeerId>? GivenUp;

    /// <summary>An open link ended, and no other is open.</summary>
    public event Action? Isolated;

    /// <summary>A frame of text arrived.</summary>
    public event Action<LegacyLink, ReadOnlyMemory<byte>>? Arrived;

    /// <summary>The link transport. It is replaced when the simulated page is reopened.</summary>
    public required ILinkTransport Transport { get; set; }

    /// <summary>Pending and open links, ordered by peer id.</summary>
    public IReadOnlyCollection<LegacyLink> All => _all.Values;

    public int OpenCount => _all.Values.Count(link => link.IsOpen);

    public bool HasOpen => _all.Values.Any(link => link.IsOpen);

    public int AttemptCount => _attempting.Count;

    /// <summary>Whether there is neither a link to the peer nor an attempt at one.</summary>
    public bool IsFree(PeerId peer) => !_all.ContainsKey(peer) && !_attempting.Contains(peer);

    public bool IsAttempting(PeerId peer) => _attempting.Contains(peer);

    public void Offer(PeerId target)
    {
        if (!signaling.IsOpen || _all.ContainsKey(target) || !_attempting.Add(target))
            return;
        int tries = _tries.GetValueOrDefault(target);
        if ((self < target && OpenCount >= Floor) || _all.Count >= MaxPeers || tries >= TriesPerTarget)
        {
            _attempting.Remove(target);
            if (tries < TriesPerTarget)
                return;
            _tries.Remove(target);
            GivenUp?.Invoke(target);
            return;
        }

        _tries[target] = tries + 1;
        var link = new LegacyLink(this, target, isOffer: true);
        _all.Add(target, link);
        link.Attempt = Transport.Offer(new(self, target, network), link);
    }

    public void TakeOffer(PeerId peer, RawJson offer)
    {
        if (peer < self)
        {
            signaling.Send(
                SignalKind.ConnectionRejected,
                new JObject
                {
                    ["reason"] = "initiator_role_conflict",
                    ["details"] = "Peer should wait for us to initiate based on peer ID comparison",
                    ["shouldInitiate"] = false,
                },
                peer);
            return;
        }

        if (_all.TryGetValue(peer, out LegacyLink? known))
        {
            if (known.IsOpen || !known.IsOffer)
                return;
            Drop(known, "superseded");
        }

        if (!Transport.Handles(offer) || !MakeRoom(peer))
            return;
        var link = new LegacyLink(this, peer, isOffer: false);
        _all.Add(peer, link);
        link.Attempt = Transport.Answer(new(self, peer, network), offer, link);
    }

    public void TakeAnswer(PeerId peer, RawJson answer)
    {
        if (_all.TryGetValue(peer, out LegacyLink? link) && link.IsOffer)
            link.Attempt?.OnSignal(SignalKind.Answer, answer);
    }

    /// <summary>The peer refused our offer.</summary>
    public void TakeRejection(PeerId by)
    {
        Forget(by);
        if (_all.TryGetValue(by, out LegacyLink? link) && !link.IsOpen)
            Drop(link, "rejected");
    }

    /// <summary>Resets the attempts made to link to a peer.</summary>
    public void Forget(PeerId peer)
    {
        _attempting.Remove(peer);
        _tries.Remove(peer);
    }

    public void Drop(PeerId peer, string reason)
    {
        if (_all.TryGetValue(peer, out LegacyLink? link))
            Drop(link, reason);
    }

    public void Drop(LegacyLink link, string reason)
    {
        bool wasOpen = link.IsOpen;
        if (_all.TryGetValue(link.Peer, out LegacyLink? current) && current == link)
            _all.Remove(link.Peer);
        link.End(reason);
        if (!wasOpen)
            return;
        _attempting.Remove(link.Peer);
        if (!HasOpen)
            Isolated?.Invoke();
    }

    public void DropAll(string reason)
    {
        foreach (LegacyLink link in _all.Values.ToArray())
            Drop(link, reason);
    }

    public void Clear()
    {
        _all.Clear();
        _attempting.Clear();
        _tries.Clear();
    }

    /// <summary>Sends a handshake signal to the other peer.</summary>
    public void Signal(SignalKind kind, RawJson data, PeerId target) => signaling.Send(kind, data, target);

    /// <summary>A handshake succeeded.</summary>
    public void OnOpened(LegacyLink link)
    {
        Forget(link.Peer);
        Opened?.Invoke(link.Peer);
    }

    public void OnFrame(LegacyLink from, ReadOnlyMemory<byte> utf8) => Arrived?.Invoke(from, utf8);

    private bool MakeRoom(PeerId newcomer)
    {
        if (_all.Count < MaxPeers)
            return true;
        var nearestFirst = new NearestFirst(self);
        LegacyLink farthest = HasOpen ? _all.Values.Where(link => link.IsOpen).MaxBy(link => link.Peer, nearestFirst)! : _all.First().Value;
        if (HasOpen && nearestFirst.Compare(newcomer, farthest.Peer) >= 0)
        {
            string details = $"max_peers_reached ({OpenCount}/{MaxPeers} connected, {_all.Count} total, no eviction candidate)";
            signaling.Send(
                SignalKind.ConnectionRejected,
                new JObject { ["reason"] = "max_peers_reached", ["details"] = details, ["currentCount"] = OpenCount, ["maxPeers"] = MaxPeers },
                newcomer);
            return false;
        }

        farthest.Send(new EvictionNotice(self, "incoming closer peer").Encode());
        Drop(farthest, "evicted: incoming closer peer");
        return true;
    }
}
