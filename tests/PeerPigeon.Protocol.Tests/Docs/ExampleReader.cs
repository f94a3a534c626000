using Newtonsoft.Json.Linq;

namespace PeerPigeon.Protocol.Tests.Docs;

/// <summary>Decodes a message with the production codec, and encodes the result again.</summary>
internal static class ExampleReader
{
    /// <summary>A signalling message, a frame of a link, or the content of a frame about records.</summary>
    /// <exception cref="FormatException">The codec refuses it, or there is none.</exception>
    public static JObject Understand(string json) => (string?)JObject.Parse(json)["type"] switch
    {
        null => Tree(Untyped(Golden.Json(json))),
        "gossip" => Tree(Gossip(Golden.Gossip(json))),
        "pigeon" => Tree(Control(Golden.Frame(json).Control)),
        _ => Tree(new(SignalExamples.Understand(Golden.Signal(json)))),
    };

    private static RawJson Untyped(RawJson json) =>
        DocumentExamples.IsEntry(json) ? DocumentExamples.Entry(json)
        : DocumentExamples.IsMessage(json) ? DocumentExamples.Message(json)
        : RecordExamples.Understand(json);

    private static RawJson Control(LinkControl? control) => new((control switch
    {
        null => throw new FormatException("no control frame is of this kind"),
        LinkControl.Announcements told => new LinkControl.Announcements(
            [.. told.Handed.Select(handed => handed with { Frame = Gossip(Golden.Gossip(Golden.Text(handed.Frame.Utf8.Span))) })]),
        _ => control,
    }).Encode());

    private static RawJson Gossip(GossipFrame frame)
    {
        BridgeTrail? trail = null;
        if (!frame.Bridge.IsAbsent && !BridgeTrail.TryRead(frame.Bridge, out trail, out Rejection rejection))
            throw new FormatException($"bridge: {rejection}");
        return GossipFrame.Create(
            frame.Id, frame.Subtype, Content(frame), frame.From, frame.To, frame.Network, frame.Timestamp, frame.Signature, frame.Message, trail)
            .ToJson();
    }

    private static RawJson Content(GossipFrame frame) => frame.Subtype switch
    {
        Subtypes.Chat or Subtypes.DirectMessage => frame.Content,
        Subtypes.Beacon or Subtypes.Confirm => Golden.Json("{}"),
        Subtypes.Dht => RecordExamples.Understand(frame.Content),
        Subtypes.Ack when RouteNotice.TryRead(frame.Content, out RouteNotice? notice) => notice.Encode(),
        Subtypes.Member when MemberNotice.TryRead(frame.Content, out MemberNotice? notice, out _) && notice is not null => notice.ToJson(),
        // The router reads only this field.
        Subtypes.Search when frame.Content.TryGetMember("peer", out RawJson peer) && peer.TryGetString(out string? id) =>
            Golden.Json($$"""{"peer":"{{PeerId.Parse(id)}}"}"""),
        _ => throw new FormatException($"no reader takes this content of {frame.Subtype}"),
    };

    private static JObject Tree(RawJson json) => (JObject)json.ToToken();
}
