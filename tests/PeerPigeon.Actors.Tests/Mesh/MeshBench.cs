using Akka.Actor;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

/// <summary>One mesh behind its public API, with a fake hub and fake links.</summary>
internal sealed class MeshBench : IDisposable
{
    public MeshBench(string settings = "")
    {
        Actors = new(settings);
        View = new(Actors.Mesh.Settings.Describe(new()
        {
            PeerId = Actors.Self,
            NetworkName = VirtualActors.Team,
            OriginalNetworkName = VirtualActors.Team,
            AllowGlobalFallback = true,
            SignalingUrl = FakeHub.Address,
        }));
        Mesh = new(View);
        Actor = Actors.Start(MeshActor.Props(Actors.Mesh, View, unlisted: false));
        Mesh.Attach(Actor, mostInFlight: 100);
        Mesh.MessageReceived += (_, message) => Received.Add(message);
        Mesh.StatusChanged += (_, change) => Changes.Add(change);
    }

    public VirtualActors Actors { get; }

    public PeerPigeonMesh Mesh { get; }

    public MeshView View { get; }

    public IActorRef Actor { get; }

    public List<MeshMessage> Received { get; } = [];

    public List<MeshStatusChanged> Changes { get; } = [];

    public void Connect()
    {
        Run(() => Mesh.ConnectAsync());
        Actors.Time.RunUntilIdle();
        DeliverFromHub("""{"type":"connected","data":{"peerId":"0000000000000000000000000000000000000000"},"fromPeerId":"system"}""");
    }

    /// <summary>A remote peer offers, and its link opens.</summary>
    public FakeLink LinkWith(PeerId peer, bool isSealed = false)
    {
        OfferBy(peer, hasKey: isSealed);
        FakeLink link = Actors.Links.Last.Open(isSealed);
        Actors.Time.RunUntilIdle();
        return link;
    }

    /// <summary>An unidentified peer offers, and its link opens.</summary>
    public FakeLink LinkWithUnidentified(PeerId peer)
    {
        Offer(peer);
        FakeLink link = Actors.Links.Last.Open();
        Actors.Time.RunUntilIdle();
        return link;
    }

    /// <summary>The hub introduces a peer that the local peer cannot offer to, and that peer offers.</summary>
    public void OfferBy(PeerId peer, string network = "team", bool hasKey = false)
    {
        string signs = hasKey ? ",\"signatures/1\"" : "";
        DeliverFromHub($$"""{"type":"peer-discovered","data":{"peerId":"{{peer}}","capabilities":["topology/1","level/7","probe/1"{{signs}}]},"fromPeerId":"system","networkName":"{{network}}"}""");
        Offer(peer, network);
    }

    /// <summary>A peer that the hub has not introduced offers.</summary>
    public void Offer(PeerId peer, string network = "team") =>
        DeliverFromHub($$"""{"type":"offer","data":{"type":"fake-offer","attempt":"1"},"fromPeerId":"{{peer}}","targetPeerId":"{{Actors.Self}}","networkName":"{{network}}"}""");

    public void Discover(PeerId peer, string network = "team") =>
        DeliverFromHub($$"""{"type":"peer-discovered","data":{"peerId":"{{peer}}","capabilities":["topology/1","level/7","probe/1","fake/1"]},"fromPeerId":"system","networkName":"{{network}}"}""");

    public void DeliverFromHub(string json)
    {
        Actors.Hub.Last.Deliver(json);
        Actors.Time.RunUntilIdle();
    }

    public void Deliver(FakeLink link, string json)
    {
        link.Deliver(json);
        Actors.Time.RunUntilIdle();
    }

    public void Run(Func<Task> work) => Actors.Time.Run(work, TimeSpan.FromMinutes(2));

    public T Run<T>(Func<Task<T>> work) => Actors.Time.Run(work, TimeSpan.FromMinutes(2));

    public MeshException Fails(Func<Task> work) => Assert.Throws<MeshException>(() => Run(work));

    public IEnumerable<JObject> SentToHub(string type) => Actors.Hub.Last.Sent.Where(message => (string?)message["type"] == type);

    public void Dispose() => Actors.Dispose();
}
