using System.Buffers.Text;
using Akka.Actor;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Benchmarks;

/// <summary>Replaces the network actor: creates the router and the remote peer actors, and attaches opened links to the router.</summary>
internal sealed class FakeNetworkActor : ReceiveActor
{
    private readonly IActorRef _router;
    private int _open;

    public FakeNetworkActor(
        MeshContext mesh, CountingLinks links, int count, IActorRef application, TaskCompletionSource<IActorRef> opened, PeerId? tree)
    {
        _router = Context.ActorOf(NetworkRouterActor.Props(mesh, Samples.Network, application), "router");
        for (var i = 0; i < count; i++)
        {
            PeerId peer = Samples.Peer(i + 1);
            Context.ActorOf(RemotePeerActor.Props(mesh, Samples.Network, peer, _router))
                .Tell(new RemotePeerProtocol.TakeOffer(links, CountingLinks.SomeOffer, peer, []));
        }

        LinkTable table = LinkTable.Empty;
        Receive<RemotePeerProtocol.LinkOpened>(link =>
        {
            table = table.Set(new LinkEntry(link.Peer, Sender));
            if (tree is not null)
                table = table.Identify(link.Peer, [Capabilities.Topology, Capabilities.Level, Capabilities.LazyGossip]);
            _router.Tell(table);
            if (tree is { } origin && link.Peer != Samples.Peer(1) && link.Peer != Samples.Peer(2))
                _router.Tell(new NetworkRouterProtocol.TakeNotice(link.Peer, new LinkControl.Prune(origin)));
            if (++_open == count)
                opened.SetResult(_router);
        });
    }
}

/// <summary>Replaces the mesh actor: verifies a delivered frame's signature if the router did not, and releases the frame.</summary>
internal sealed class FakeMeshActor : ReceiveActor
{
    public FakeMeshActor(ISignatureVerifier verifier) => Receive<NetworkRouterProtocol.Deliver>(deliver =>
    {
        if (deliver is { Standing: FrameStanding.Unchecked, Frame.Signature: { } signature } && !IsVerified(deliver.Frame, signature, verifier))
            return;
        deliver.Inbound.Release();
    });

    private static bool IsVerified(GossipFrame frame, FrameSignature signature, ISignatureVerifier verifier) =>
        verifier.TryGetId(signature.Key, out PeerId signer)
        && signer.SameBytes(frame.From)
        && verifier.Verify(signature.Key, frame.SignedBytes(), Base64Url.DecodeFromChars(signature.Value));
}

/// <summary>Publishes messages through the router, with a fixed number in flight.</summary>
internal sealed class Publisher : ReceiveActor
{
    private readonly IActorRef _router;
    private readonly int _messages;
    private readonly TaskCompletionSource _done;
    private int _sent;
    private int _taken;

    public Publisher(IActorRef router, int messages, int window, TaskCompletionSource done)
    {
        _router = router;
        _messages = messages;
        _done = done;
        Receive<NetworkRouterProtocol.Published>(_ => OnPublished());
        Receive<StartPublishing>(_ =>
        {
            while (_sent < window)
                Publish();
        });
        Receive<NetworkRouterProtocol.PublishFailed>(failed => done.SetException(new BenchmarkFailedException(failed.Message)));
    }

    private void OnPublished()
    {
        if (++_taken == _messages)
            _done.SetResult();
        if (_sent < _messages)
            Publish();
    }

    private void Publish()
    {
        _sent++;
        _router.Tell(new NetworkRouterProtocol.PublishBroadcast(Subtypes.Chat, RawJson.FromString(Samples.Text), SendOptions.Default));
    }
}

/// <summary>Tells the <see cref="Publisher"/> to start.</summary>
internal sealed class StartPublishing
{
    public static readonly StartPublishing Instance = new();
}
