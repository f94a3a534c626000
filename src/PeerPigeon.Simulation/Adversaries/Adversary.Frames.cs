using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

// How an adversary handles received frames, and the frames that it fabricates.
internal sealed partial class Adversary
{
    /// <summary>Prefix of a text sent in an honest peer's name with a forged signature. It must never be delivered.</summary>
    public const string Forged = "forged";

    /// <summary>Prefix of an unsigned text sent in an honest peer's name. It must never be delivered as verified.</summary>
    public const string Pretended = "pretended";

    private const int MaxRemembered = 4096;

    private readonly HashSet<FrameId> _seen = [];
    private readonly List<GossipFrame> _recorded = [];
    private int _fabricated;

    private void Receive(Connection from, ReadOnlyMemory<byte> utf8)
    {
        if (!DataFrameCodec.TryDecode(utf8, ProtocolLimits.Default, out DataFrame? frame, out _))
            return;
        if (frame is { Kind: DataFrameKind.Control, Control: LinkControl.Ping ping })
            from.Send(new LinkControl.Pong(ping.Nonce).Encode());
        else if (frame.Kind == DataFrameKind.Gossip)
            Receive(from, frame.Gossip!);
    }

    private void Receive(Connection from, GossipFrame frame)
    {
        if (_seen.Count >= MaxRemembered)
            _seen.Clear();
        if (!_seen.Add(frame.Id) || !frame.CanForward)
            return;
        if (Subtypes.IsRouted(frame.Subtype) && frame.To is { } to)
        {
            if (_plan.ForgesAcknowledgements && frame.Subtype == Subtypes.DirectMessage && frame.Message is { } message)
                Acknowledge(to, frame.From, message);
            if (_plan.ForwardsRouted && _peers.TryGetValue(to, out Connection? target))
                target.Send(frame.EncodeForward(Id));
            return;
        }

        if (_plan.RecordsBroadcasts && _recorded.Count < MaxRemembered && frame is { Subtype: Subtypes.Chat, IsSigned: true })
            _recorded.Add(frame);
        if (!_plan.Forwards && !(_plan.ForwardsBeacons && frame.Subtype == Subtypes.Beacon))
            return;
        byte[] forward = frame.EncodeForward(Id);
        foreach (Connection connection in _peers.Values)
        {
            if (connection != from)
                connection.Send(forward);
        }
    }

    // Forges the target's acknowledgement, without the target's key.
    private void Acknowledge(PeerId target, PeerId sender, FrameId message)
    {
        var content = RawJson.From(new JObject { ["message"] = message.ToString() });
        Flood(Make(Subtypes.Ack, content, target, sender, signature: null));
        Flood(Make(Subtypes.Ack, content, target, sender, ForgedSignature()));
    }

    private void SendFabricatedFrames()
    {
        for (var i = 0; i < _plan.SpamPerSecond; i++)
            Flood(Make(Subtypes.Chat, Text("spam"), Id, to: null, signature: null));
        for (var i = 0; i < _plan.ReplaysPerSecond && _recorded.Count > 0; i++)
            Flood(Replayed(_recorded[_random.Next(_recorded.Count)]));
        if (_plan.Victims.Count == 0)
            return;
        if (_plan.Impersonates)
            Impersonate();
        for (var i = 0; i < _plan.ForgeriesPerSecond; i++)
            Flood(Make(Subtypes.Chat, Text(Forged), Victim(), to: null, ForgedSignature()));
        for (var i = 0; i < _plan.PoisonPerSecond; i++)
            Flood(Make(Subtypes.Chat, Text(Pretended), Victim(), to: null, signature: null));
    }

    private void Flood(GossipFrame frame)
    {
        _seen.Add(frame.Id);
        foreach (Connection connection in _peers.Values)
            connection.Send(frame.Utf8);
    }

    // Hops and path are not signed, so the replayed frame looks as if it had just come from its origin.
    private GossipFrame Replayed(GossipFrame frame) =>
        GossipFrame.Create(frame.Id, frame.Subtype, frame.Content, frame.From, frame.To, Home, frame.Timestamp, frame.Signature, frame.Message);

    private PeerId Victim() => _plan.Victims[_random.Next(_plan.Victims.Count)];

    private RawJson Text(string kind) => RawJson.FromString(string.Create(CultureInfo.InvariantCulture, $"{kind} {Index}.{++_fabricated}"));

    private FrameSignature ForgedSignature()
    {
        Span<byte> value = stackalloc byte[64];
        _random.NextBytes(value);
        return new("bm90IGEga2V5", System.Buffers.Text.Base64Url.EncodeToString(value));
    }

    private GossipFrame Make(string subtype, RawJson content, PeerId from, PeerId? to, FrameSignature? signature)
    {
        Span<byte> id = stackalloc byte[16];
        _random.NextBytes(id);
        return GossipFrame.Create(FrameId.FromBytes(id), subtype, content, from, to, Home, World.Now.ToUnixTimeMilliseconds(), signature);
    }
}
