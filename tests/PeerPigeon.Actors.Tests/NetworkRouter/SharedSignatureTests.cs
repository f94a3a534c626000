using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkRouterProtocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

public sealed class SharedSignatureTests : IDisposable
{
    private readonly RouterBench _bench = new();

    public void Dispose() => _bench.Dispose();

    [Fact]
    public void Batched_broadcasts_share_one_signature_and_each_is_verified()
    {
        _bench.Link(Peer(1));

        GossipFrame[] sent = Say(5);

        Assert.Equal(["\"0\"", "\"1\"", "\"2\"", "\"3\"", "\"4\""], sent.Select(frame => frame.Content.ToString()));
        Assert.Single(sent.Select(frame => frame.Signature!.Value).Distinct());
        Assert.All(sent, frame => Assert.Equal(FrameStanding.Verified, _bench.Actors.Mesh.Ports.Verifier.Judge(frame)));
    }

    [Fact]
    public void Frame_that_reuses_the_signature_of_another_is_forged()
    {
        _bench.Link(Peer(1));
        GossipFrame[] sent = Say(2);

        var mixed = GossipFrame.Create(
            sent[0].Id, sent[0].Subtype, sent[1].Content, sent[0].From, to: null, sent[0].Network, sent[0].Timestamp, sent[0].Signature);

        Assert.Equal(FrameStanding.Forged, _bench.Actors.Mesh.Ports.Verifier.Judge(mixed));
    }

    [Fact]
    public void Single_broadcast_has_its_own_signature()
    {
        _bench.Link(Peer(1));

        Assert.Null(Assert.Single(Say(1)).Signature!.Place);
    }

    // The messages are queued in the mailbox together, followed by the command to leave.
    [Fact]
    public void Pending_broadcasts_are_sent_before_the_router_suspends()
    {
        _bench.Link(Peer(1));
        _bench.Forget(Peer(1));
        Probe asker = _bench.Actors.NewProbe();
        _bench.Router.Tell(new PublishBroadcast(Subtypes.Chat, RawJson.FromString("last"), SendOptions.Default), asker.Ref);
        _bench.Router.Tell(new Rest(CarryTo: null), asker.Ref);

        _bench.Advance(0);

        Assert.Equal([typeof(Published), typeof(Rested)], asker.Messages.Select(message => message.GetType()));
        Assert.Single(_bench.SentTo(Peer(1)));
    }

    private GossipFrame[] Say(int count)
    {
        _bench.Forget(Peer(1));
        for (var i = 0; i < count; i++)
            _bench.Router.Tell(new PublishBroadcast(Subtypes.Chat, RawJson.FromString($"{i}"), SendOptions.Default), _bench.Application.Ref);
        _bench.Advance(0);
        return [.. _bench.SentTo(Peer(1))];
    }
}
