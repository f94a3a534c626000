using System.Globalization;
using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

/// <summary>A neighbour sends malformed frames of every kind. No actor throws, and other neighbours are unaffected.</summary>
[Trait("Category", Fuzz.Category)]
[Trait("Tier", "Commit")]
public sealed class MalformedFrameTests : IDisposable
{
    private const string Id = "\"00112233445566778899aabbccddeeff\"";
    private const string Peer9 = "\"0900000000000000000000000000000000000000\"";
    private const string Record = """{"key":"team:k","value":1,"networkName":"team","timestamp":946684800000,"publisher":"0900000000000000000000000000000000000000","space":"public","version":1,"created":946684800000,"expires":946688400000}""";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    // One valid value for each field; invalid ones are substituted for it.
    private static readonly string[] Frames =
    [
        """{"type":"pigeon","kind":"hello","agent":"a","capabilities":["topology/1","level/7","probe/1","members/1","dht/1","gossip/1","routing/1"],"links":1,"maxPeers":3}""",
        """{"type":"pigeon","kind":"ping","nonce":1}""", """{"type":"pigeon","kind":"pong","nonce":1}""",
        """{"type":"pigeon","kind":"goodbye","reason":"x"}""",
        $$"""{"type":"pigeon","kind":"handover","peers":[{{Peer9}}]}""", $$"""{"type":"pigeon","kind":"have","ids":[{{Id}}],"hops":[1],"ages":[1]}""",
        $$"""{"type":"pigeon","kind":"want","ids":[{{Id}}],"graft":true}""", $$"""{"type":"pigeon","kind":"dont-want","ids":[{{Id}}]}""",
        $$"""{"type":"pigeon","kind":"prune","origin":{{Peer9}}}""", $$"""{"type":"pigeon","kind":"graft","origin":{{Peer9}}}""",
        """{"type":"pigeon","kind":"sync","here":1}""",
        $$"""{"type":"pigeon","kind":"taken","frame":{{Id}}}""", $$"""{"type":"pigeon","kind":"no-way","frame":{{Id}}}""",
        """{"type":"pigeon","kind":"members","known":[],"gone":[]}""", """{"type":"pigeon","kind":"announcements","announcements":[]}""",
        """{"type":"__BINARY__","size":1}""", """{"type":"__STREAM_INIT__","streamId":"s","metadata":{"streamId":"s","totalSize":1}}""",
        """{"type":"__STREAM_CHUNK__","streamId":"s","chunkIndex":0,"size":1,"data":[1]}""",
        """{"type":"__STREAM_END__","streamId":"s","totalChunks":1}""",
        """{"type":"__STREAM_ABORT__","streamId":"s","reason":"x"}""", $$"""{"type":"eviction","reason":"x","from":{{Peer9}}}""",
        """{"type":"renegotiation-offer","sdp":"v=0"}""", $$"""{"type":"client-peer-announcement","data":{"peerId":{{Peer9}} } }""",
        """{"type":"signaling","data":{}}""",
        $$"""{"type":"dht","messageType":"store_request","data":{"key":"k","requestId":"r","data":1},"from":{{Peer9}},"timestamp":1}""",
        $$"""{"type":"dht","messageType":"find_value","data":{"key":"k","requestId":"r"},"from":{{Peer9}},"timestamp":1}""",
    ];

    private static readonly (string Subtype, string Content)[] Notices =
    [
        (Subtypes.Member, """{"kind":"alive","incarnation":946684800000,"sequence":1,"lease":86400000,"capabilities":["topology/1","level/7"],"agent":"a"}"""),
        (Subtypes.Dht, """{"kind":"find","request":1,"key":"team:k"}"""),
        (Subtypes.Dht, $$"""{"kind":"found","request":1,"record":{{Record}},"nearer":[]}"""),
        (Subtypes.Dht, $$"""{"kind":"store","request":1,"records":[{{Record}}]}"""),
        (Subtypes.Dht, """{"kind":"stored","request":1,"kept":[0],"refused":[0],"records":[]}"""),
        (Subtypes.Dht, """{"kind":"digest","request":1,"entries":[]}"""),
        (Subtypes.Dht, """{"kind":"lacking","request":1,"kept":[0],"wanted":[0],"records":[]}"""),
        (Subtypes.Dht, """{"kind":"watch","request":1,"key":"team:k","lease":1000}"""),
        (Subtypes.Dht, $$"""{"kind":"changed","records":[{{Record}}]}"""),
        (Subtypes.Member, $$"""{"kind":"suspect","incarnation":1,"sequence":1,"peer":{{Peer9}}}"""),
        (Subtypes.Member, """{"kind":"gone","incarnation":1,"sequence":2}"""),
        (Subtypes.Ack, $$"""{"id":{{Id}}}"""), (Subtypes.Confirm, $$"""{"id":{{Id}}}"""), (Subtypes.Search, """{"request":1}"""),
        (Subtypes.DirectMessage, "1"), (Subtypes.Chat, "1"), (Subtypes.Beacon, "{}"),
    ];

    private readonly MeshBench _bench = new("scoring.enabled = off");
    private readonly EcdsaPeerKey _key = CreateSmall();
    private int _frames;

    public void Dispose()
    {
        _bench.Dispose();
        _key.Dispose();
    }

    [Fact]
    public void Malformed_frames_make_no_actor_throw_and_do_not_affect_other_neighbours()
    {
        List<string> errors = _bench.Actors.Errors();
        _bench.Connect();
        FakeLink good = _bench.LinkWith(Peer(1)), odd = _bench.LinkWith(_key.Id);
        Random random = new(20_261_220);

        foreach (string frame in Frames.SelectMany(frame => Variants(frame, random)))
            Say(frame);
        foreach ((string subtype, string content) in Notices)
        {
            foreach (string variant in Variants(content, random))
            {
                if (!RawJson.TryParse(Encoding.UTF8.GetBytes(variant), ProtocolLimits.Default, out RawJson value, out _))
                    continue;
                string id = string.Create(CultureInfo.InvariantCulture, $"odd {++_frames}");
                Say(Tests.Frames.Signed(_key, subtype, value, _frames % 2 == 0 ? _bench.Actors.Self : null, id));
            }
        }

        _bench.Actors.Time.Advance(TimeSpan.FromMinutes(1));
        _bench.Received.Clear();
        _bench.Deliver(good, Tests.Frames.Json(Peer(1), "\"still heard\"", id: "good"));

        Assert.Empty(errors);
        Assert.Null(good.Closed);
        Assert.Equal("still heard", (string?)Assert.Single(_bench.Received).Content);
        Assert.Equal(good.Arrived, good.Released);

        void Say(string frame)
        {
            if (odd.Closed is not null)
                odd = _bench.LinkWith(_key.Id);
            _bench.Deliver(odd, frame);
            _bench.Actors.Time.Advance(Pause);      // frames that arrive faster are dropped unread
        }
    }

    // Each field is valid, omitted, or replaced by an invalid value.
    private static IEnumerable<string> Variants(string json, Random random)
    {
        yield return json;
        if (!json.StartsWith('{'))
        {
            foreach (string value in Oddities.Values())
                yield return value;
            yield break;
        }

        var members = JObject.Parse(json);
        string[] names = [.. members.Properties().Select(member => member.Name).Where(name => name is not ("type" or "kind"))];
        foreach (string name in names)
        {
            yield return Replace(members, name, null);
            foreach (string value in Oddities.Values().Concat(Enumerable.Range(0, Fuzz.Rounds(4)).Select(_ => Oddities.Any(random))))
            {
                yield return Replace(members, name, value);
                yield return Replace(members, name, $"[{value}]");
            }
        }
    }

    private static string Replace(JObject members, string name, string? value) => $"{{{string.Join(',', members.Properties()
        .Where(member => member.Name != name || value is not null)
        .Select(member => $"\"{member.Name}\":{(member.Name == name ? value : member.Value.ToString(Newtonsoft.Json.Formatting.None))}"))}}}";

    private static EcdsaPeerKey CreateSmall()
    {
        while (true)
        {
            EcdsaPeerKey key = EcdsaPeerKey.Create();
            if (key.Id.CompareTo(Peer(0xf0)) < 0)
                return key;
            key.Dispose();
        }
    }
}
