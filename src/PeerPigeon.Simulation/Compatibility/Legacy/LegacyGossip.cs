using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>The gossip of a simulated legacy peer: it delivers each frame once, and floods it or forwards it towards its addressee.</summary>
internal sealed class LegacyGossip
{
    private static readonly TimeSpan SeenFor = TimeSpan.FromMinutes(5);

    private readonly Participant _peer;
    private readonly LegacyLinks _links;
    private readonly LegacyRecords _dht;
    private readonly Random _random;
    private readonly Dictionary<FrameId, DateTimeOffset> _seen = [];

    /// <summary>Starts with no seen frames.</summary>
    public LegacyGossip(Participant peer, LegacyLinks links, LegacyRecords dht, Random random)
    {
        _peer = peer;
        _links = links;
        _dht = dht;
        _random = random;
        links.Arrived += Receive;
    }

    private DateTimeOffset Now => _peer.World.Now;

    private long Clock => Now.ToUnixTimeMilliseconds();

    public void Broadcast(string text)
    {
        Span<byte> id = stackalloc byte[16];
        _random.NextBytes(id);
        GossipFrame frame = GossipFrame.Create(FrameId.FromBytes(id), Subtypes.Chat, RawJson.FromString(text), _peer.Id, to: null, _peer.Home, Clock);
        _seen[frame.Id] = Now;
        Flood(frame.Utf8, except: null);
    }

    /// <summary>Removes expired ids from the set of seen frames.</summary>
    public void RemoveExpired()
    {
        foreach (FrameId old in _seen.Where(entry => Now - entry.Value > SeenFor).Select(entry => entry.Key).ToArray())
            _seen.Remove(old);
    }

    public void Clear() => _seen.Clear();

    private void Receive(LegacyLink from, ReadOnlyMemory<byte> utf8)
    {
        if (!DataFrameCodec.TryDecode(utf8, ProtocolLimits.Default, out DataFrame? frame, out _))
            return;
        if (frame.Kind == DataFrameKind.Eviction)
            _links.Drop(from, "evicted");
        else if (frame.Kind == DataFrameKind.Gossip)
            Receive(from, frame.Gossip!);
        else if (frame.Kind == DataFrameKind.Dht && DhtMessage.TryRead(frame.Raw, out DhtMessage? message, out _))
            _dht.Receive(from, message);
    }

    private void Receive(LegacyLink from, GossipFrame frame)
    {
        if (frame.Network != _peer.Home || frame.Ttl <= 0 || frame.Path.Contains(_peer.Id) || !_seen.TryAdd(frame.Id, Now))
            return;
        if (frame.Subtype == Subtypes.Chat)
        {
            if (!frame.Content.TryGetString(out string? text) || string.IsNullOrWhiteSpace(text))
                return;
            _peer.World.Observers.Delivered(_peer, text, frame.Hops);
        }

        bool isAddressed = frame.Subtype is Subtypes.DirectMessage or Subtypes.DhtRouting && frame.To is not null;
        if (isAddressed && frame.To!.Value.SameBytes(_peer.Id))
        {
            if (frame.Subtype == Subtypes.DirectMessage && frame.Content.TryGetString(out string? message))
                _peer.World.Observers.Delivered(_peer, message);
        }
        else if (frame.CanForward)
            Forward(frame, from, isAddressed);
    }

    private void Forward(GossipFrame frame, LegacyLink from, bool isAddressed)
    {
        byte[] forward = frame.EncodeForward(_peer.Id);
        if (isAddressed)
            _links.All.Where(link => link.IsOpen && link != from).MinBy(link => link.Peer, new NearestFirst(frame.To!.Value))?.Send(forward);
        else
            Flood(forward, from);
    }

    private void Flood(ReadOnlyMemory<byte> utf8, LegacyLink? except)
    {
        foreach (LegacyLink link in _links.All)
        {
            if (link != except)
                link.Send(utf8);
        }
    }
}
