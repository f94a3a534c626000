using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Links;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Actors.Routing;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Sessions;

/// <summary>Carries the packets of one network's sessions: on a link to the member if there is one, and otherwise through the router.</summary>
/// <param name="mesh">The identity, keys and counters of this peer.</param>
/// <param name="owner">Its network actor, which passes on requests for links.</param>
/// <param name="actor">The actor that runs the sessions.</param>
internal sealed class SessionTransport(MeshContext mesh, NetworkName network, IActorRef router, IActorRef owner, IActorRef actor)
{
    public MeshContext Mesh => mesh;

    public NetworkName Network => network;

    public IActorRef Actor => actor;

    public required IActorClock Clock { get; init; }

    public required SessionScheduler Scheduler { get; init; }

    public required Lazy<Random> Random { get; init; }

    /// <summary>The name that this peer uses in the network, or null.</summary>
    public required string? OwnName { get; init; }

    /// <summary>Null unless the network is managed.</summary>
    public ManagedNetwork? Managed { get; } = mesh.ManagedIn(network);

    /// <summary>
    /// The associated data of every segment: the revocations that this peer knows. A member that a forwarder keeps uninformed of one can therefore
    /// exchange nothing with an informed one.
    /// </summary>
    public ReadOnlySpan<byte> Epoch => Managed?.Roster.EpochBytes;

    public SegmentBuffers Buffers { get; } = new();

    public SessionCompression Compression => field ??= new();

    /// <summary>Holds a tunnel's data until it is copied into its segment.</summary>
    public byte[] TunnelScratch => field ??= new byte[SegmentSender.MaxSegmentBytes];

    public LinkTable Links { get; set; } = LinkTable.Empty;

    public ImmutableDictionary<PeerIdentity, LinkEntry> OnDemandLinks { get; set; } = [];

    public RoutedWindow Window => field ??= new(Clock);

    public LinkQueues Queues => mesh.Sending.Queues;

    /// <summary>A sealed link to the member, if there is one.</summary>
    public LinkEntry? LinkTo(PeerId member) => Links.Find(member) is { IsSealed: true } link ? link : OnDemandLinks.GetValueOrDefault(member);

    public bool IsOpen(LinkEntry link) =>
        Links.Find(link.Peer)?.Identity == link.Identity || OnDemandLinks.GetValueOrDefault(link.Peer)?.Identity == link.Identity;

    /// <summary>Why the policy does not allow a tunnel; null if it does.</summary>
    public MeshException? DenyTunnel(PeerId client, PeerId server, string service) => service == ServiceNames.Remoting
        ? Managed?.Access.Deny(client, Permission.Use, server, Permission.Use, PolicyFeatures.Remoting)
        : Managed?.Access.Deny(client, Permission.Call, server, Permission.Serve, service);

    public void RequestLink(PeerId member, bool hasTunnel) => owner.Tell(new OnDemandProtocol.LinkWanted(member, hasTunnel));

    public void Send(PeerId to, SessionPacket packet, int retry = 0) => Send(to, LinkTo(to), packet, retry);

    /// <summary>Sends a packet. Every second retry starts on another link, and checks whether the usual one is alive.</summary>
    public void Send(PeerId to, LinkEntry? link, SessionPacket packet, int retry)
    {
        if (to == mesh.Self)
        {
            // The body is in a scratch buffer.
            actor.Tell(new SessionPacketReceived(network, to, packet with { Body = packet.Body.ToArray() }));
            return;
        }

        if (retry > 0)
            mesh.Counters.Messaging.Add(MessagingEvent.Retransmitted, 1);

        bool isEvenRetry = retry > 0 && retry % 2 == 0;
        bool triesOtherPath = isEvenRetry && (link is null || !Queues.IsLineDelayed);
        Unicast datagram = new(to, UnicastKind.Session, packet.ToJson(), Attempt: triesOtherPath ? retry / 2 : 0)
        {
            // A server learns its route from the client's packets, so only the client searches.
            NeedsSearch = retry > 1 && int.IsPow2(retry) && packet.Type is SessionPacketType.Hello or SessionPacketType.ClientData,
        };
        if (link is not null && datagram.Attempt == 0)
        {
            datagram.SendOn(link.Actor);
            return;
        }

        link?.Actor.Tell(new RemotePeerProtocol.Probe { AllowsSlowLine = true });
        router.Tell(datagram);
    }
}
