using System.Text;
using Akka.Actor;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Routing;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

/// <summary>A fixture for the DHT actor of one network, with a fake router and fake membership.</summary>
internal sealed class DhtBench : IDisposable
{
    private int _read;

    public DhtBench(string settings = "", IRecordStorage? records = null)
    {
        Actors = new(settings);
        Router = Actors.NewProbe();
        Link = Actors.NewProbe();
        Members = Actors.NewProbe();
        MeshContext mesh = Actors.Mesh with { Ports = Actors.Mesh.Ports with { Records = records ?? new MemoryRecordStorage() } };
        (Dht, Parent) = Actors.StartBelow(DhtActor.Props(mesh, Team, Router.Ref, Members.Ref));
    }

    public VirtualActors Actors { get; }

    public IActorRef Dht { get; }

    public Probe Router { get; }

    public Probe Members { get; }

    /// <summary>A probe in place of the network actor.</summary>
    public Probe Parent { get; }

    /// <summary>The link of a legacy peer.</summary>
    public Probe Link { get; }

    public DhtCounters Counters => Actors.Mesh.Counters.Dht;

    public static string Plain(string name) => $"team:{name}";

    public void Know(params PeerId[] members) => Know(1, members);

    public void Know(long incarnation, params PeerId[] members)
    {
        Actors.Tell(Dht, Changed(incarnation, members));
        Requests();
    }

    /// <param name="incarnation">The incarnation of the first member; all others are in their first.</param>
    /// <param name="members">The current members.</param>
    public static MembersProtocol.MembersChanged Changed(long incarnation, params PeerId[] members) => new(
        [
            .. members.Select(peer => new MemberFact(
                peer, RingPosition.OfPeer(peer), [Capabilities.Dht], Agent: null, IsSuspected: false, IsProven: true,
                Incarnation: peer == members[0] ? incarnation : 1)),
        ],
        members.Length + 1);

    /// <summary>The messages for other members since the last call, once they have waited for their batches.</summary>
    public IReadOnlyList<(PeerId To, RecordMessage Message)> Requests()
    {
        Advance(0.02);
        return [.. Sent().SelectMany(sent => Unpack(sent.Message), (sent, message) => (sent.To, message))];

        static IEnumerable<RecordMessage> Unpack(RecordMessage sent) => sent is RecordMessage.Batch batch ? batch.Messages.Select(Read) : [sent];
    }

    /// <summary>The messages and batches sent to other members since the last call.</summary>
    public IReadOnlyList<(PeerId To, RecordMessage Message)> Sent()
    {
        IReadOnlyList<Unicast> all = Router.All<Unicast>();
        List<(PeerId, RecordMessage)> sent = [];
        foreach (Unicast routed in all.Skip(_read))
            sent.Add((routed.To, Read(routed.Payload)));

        _read = all.Count;
        return sent;
    }

    public void Receive(PeerId from, RecordMessage message) =>
        Actors.Tell(Dht, new NetworkRouterProtocol.Heard(
            Frames.Read(Frames.Json(from, message.Encode().ToString(), Subtypes.Dht, more: Frames.To(Actors.Self))), from));

    /// <summary>Answers requests on behalf of all members until there are no more.</summary>
    public void AnswerAll(Func<PeerId, RecordMessage, RecordMessage?> answer)
    {
        for (IReadOnlyList<(PeerId To, RecordMessage Message)> requests = Requests(); requests.Count > 0; requests = Requests())
        {
            foreach ((PeerId to, RecordMessage message) in requests)
            {
                if (answer(to, message) is { } reply)
                    Receive(to, reply);
            }
        }
    }

    public Probe Ask(DhtProtocol.ICommand command)
    {
        Probe asker = Actors.NewProbe();
        Actors.Tell(Dht, command, asker);
        return asker;
    }

    public Probe Put(string name, string value) => Ask(new DhtProtocol.Put(name, RawJson.FromString(value), DhtPutOptions.Default));

    public Probe Get(string name) => Ask(new DhtProtocol.Get(name, DhtGetOptions.Default));

    public void ReceiveFromLegacy(PeerId peer, DhtMessage message) => Actors.Tell(Dht, new DhtProtocol.NeighbourSaid(peer, message), Link);

    public void LinkLegacyPeer(PeerId peer) => Links.Open(peer, Link.Ref);

    public void LinkMember(PeerId peer) => Links.OpenNative(peer, ActorRefs.Nobody, Capabilities.Dht);

    public FakeLinks Links => field ??= new(table => Actors.Tell(Dht, table));

    /// <summary>The queries sent to legacy neighbours: key and request id.</summary>
    public IReadOnlyList<(string Key, string Request)> Queries() =>
        [.. Link.All<RemotePeerProtocol.SendFrame>().Select(frame => (JObject)JObject.Parse(Encoding.UTF8.GetString(frame.Utf8.Span)))
            .Where(frame => (string?)frame["messageType"] == "dht_query")
            .Select(frame => ((string)frame["data"]!["key"]!, (string)frame["data"]!["requestId"]!))];

    /// <summary>The responses sent to the legacy neighbour.</summary>
    public IReadOnlyList<JObject> Answers() =>
        [.. Link.All<RemotePeerProtocol.SendFrame>().Select(frame => (JObject)JObject.Parse(Encoding.UTF8.GetString(frame.Utf8.Span))["data"]!)];

    public DhtRecord Record(string stored, string value, PeerId publisher, double secondsAhead = 0)
    {
        Assert.True(DhtKey.TryParse(stored, out DhtKey? key, out _));
        return DhtRecord.Create(key, RawJson.FromString(value), publisher, Actors.Time.Now.AddSeconds(secondsAhead).ToUnixTimeMilliseconds());
    }

    public void Advance(double seconds) => Actors.Time.Advance(TimeSpan.FromSeconds(seconds));

    public void Dispose() => Actors.Dispose();

    private static RecordMessage Read(RawJson json)
    {
        Assert.True(RecordMessage.TryRead(json, out RecordMessage? message, out _));
        return message;
    }
}
