using System.Collections.Immutable;
using Akka.Actor;
using Newtonsoft.Json.Linq;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Carries the packets of one network's sessions: on a link to the member if there is one, and otherwise through the router.</summary>
/// <param name="mesh">The identity, keys and counters of this peer.</param>
/// <param name="network">The network.</param>
/// <param name="router">Its router.</param>
/// <param name="owner">Its network actor, which passes on requests for links.</param>
/// <param name="actor">The actor that runs the sessions.</param>
internal sealed class SessionTransport(MeshContext mesh, NetworkName network, IActorRef router, IActorRef owner, IActorRef actor)
{
    private readonly RateLimit _searches = new(perSecond: 1, burst: 8);

    public MeshContext Mesh => mesh;

    public NetworkName Network => network;

    public IActorRef Actor => actor;

    public required IActorClock Clock { get; init; }

    public required SessionScheduler Scheduler { get; init; }

    public required Lazy<Random> Random { get; init; }

    /// <summary>The name that this peer uses in the network, or null.</summary>
    public required string? OwnName { get; init; }

    public SegmentBuffers Buffers { get; } = new();

    public LinkTable Links { get; set; } = LinkTable.Empty;

    public ImmutableDictionary<PeerIdentity, IActorRef> OnDemandLinks { get; set; } = [];

    /// <summary>The actor of a sealed link to the member, if there is one.</summary>
    public IActorRef? LinkTo(PeerId member) => Links.Find(member) is { IsSealed: true } link ? link.Actor : OnDemandLinks.GetValueOrDefault(member);

    public void RequestLink(PeerId member) => owner.Tell(new SessionProtocol.LinkWanted(member));

    /// <summary>Sends a packet. Each retry starts on another link, and some retries also search for a new route.</summary>
    public void Send(PeerId to, SessionPacket packet, int retry = 0)
    {
        if (to == mesh.Self)
        {
            actor.Tell(new SessionProtocol.PacketReceived(network, to, packet.ToJson(), Unverified: null, Inbound: null));
            return;
        }

        Unicast datagram = new(to, UnicastKind.Session, packet.ToJson(), Attempt: retry % 2 == 0 ? retry / 2 : 0);
        if (retry == 0 && LinkTo(to) is { } link)
        {
            datagram.SendOn(link);
            return;
        }

        if (retry > 0)
            mesh.Counters.Messaging.Add(MessagingEvent.Retransmitted, 1);
        if (int.IsPow2(retry) && !Links.Contains(to) && _searches.TryTake(Clock.Now))
            router.Tell(new NetworkRouterProtocol.Flood(Subtypes.Search, RawJson.From(new JObject { ["peer"] = to.ToString() })));
        router.Tell(datagram);
    }
}
