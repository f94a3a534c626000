using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkRouterProtocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

/// <summary>How a member of a network handles bridged messages.</summary>
public sealed class BridgedMessageTests : IDisposable
{
    private const string KnowsSecret = $"bridge.secrets {{ team = \"{BridgedFrames.Secret}\" }}";

    private readonly BridgedFrames _bridge = new();

    public void Dispose() => _bridge.Dispose();

    [Fact]
    public void Bridged_message_with_a_grant_is_delivered_with_its_origin()
    {
        (MeshBench bench, FakeLink link, _) = Start(KnowsSecret);

        bench.Deliver(link, _bridge.Json("hello"));

        MeshMessage message = Assert.Single(bench.Received);
        Assert.Equal((_bridge.Self, "hello", "team", true), (message.From, (string?)message.Content, message.NetworkName.Value, message.Verified));
        Assert.Equal((BridgedFrames.Origin, BridgedFrames.OtherNetwork, BridgedFrames.Message, true),
            (message.Bridged!.Origin, message.Bridged.NetworkName, message.Bridged.MessageId, message.Bridged.Verified));
        Assert.Equal([_bridge.Self], message.Bridged.Bridges.AsEnumerable());
        bench.Dispose();
    }

    [Fact]
    public void Local_message_has_no_bridge_information()
    {
        (MeshBench bench, FakeLink link, _) = Start(KnowsSecret);

        bench.Deliver(link, Frames.Json(Peer(3)));

        Assert.Null(Assert.Single(bench.Received).Bridged);
        bench.Dispose();
    }

    [Theory]
    [InlineData("", DropReason.BridgedNotGranted)]
    [InlineData("bridge.accept = off", DropReason.BridgedOff)]
    [InlineData("bridge.secrets { team = \"another secret altogether\" }", DropReason.BridgedNotGranted)]
    internal void Refused_bridged_message_is_counted_and_still_forwarded(string settings, DropReason reason)
    {
        (MeshBench bench, FakeLink link, FakeLink other) = Start(settings);

        bench.Deliver(link, _bridge.Json("hello"));

        Assert.Empty(bench.Received);
        Assert.Equal(1, bench.Actors.Drops(reason));
        Assert.Contains(other.Texts, text => text.Contains("\"bridge\":{", StringComparison.Ordinal));
        Assert.Equal(link.Arrived, link.Released);
        bench.Dispose();
    }

    [Fact]
    public void Bridge_trail_that_was_tampered_with_is_refused()
    {
        (MeshBench bench, FakeLink link, _) = Start(KnowsSecret);

        bench.Deliver(
            link, _bridge.Json("hello").Replace($"\"origin\":\"{BridgedFrames.Origin}\"", $"\"origin\":\"{Peer(4)}\"", StringComparison.Ordinal));

        Assert.Empty(bench.Received);
        Assert.Equal(1, bench.Actors.Drops(DropReason.ForgedSignature));
        bench.Dispose();
    }

    [Fact]
    public void Message_carried_by_two_bridges_is_delivered_once()
    {
        (MeshBench bench, FakeLink link, _) = Start(KnowsSecret);
        using BridgedFrames second = new();

        bench.Deliver(link, _bridge.Json("hello"));
        bench.Deliver(link, second.Json("hello"));

        Assert.Single(bench.Received);
        Assert.Equal(1, bench.Actors.Drops(DropReason.BridgedRepeated));
        bench.Dispose();
    }

    [Fact]
    public void Bridge_needs_no_grant_when_the_mesh_accepts_any_bridge()
    {
        (MeshBench bench, FakeLink link, _) = Start("bridge.accept = any");

        bench.Deliver(link, _bridge.Json("hello"));

        Assert.NotNull(Assert.Single(bench.Received).Bridged);
        bench.Dispose();
    }

    [Fact]
    public void Bridged_message_is_stamped_and_signed_and_is_not_sent_to_global_during_fallback()
    {
        using RouterBench bench = new("fallback.carry-over = on");
        Probe global = bench.Actors.NewProbe();
        BridgeTrail trail = new(FrameId.FromText("m"), Peer(3), BridgedFrames.OtherNetwork, Proven: false, [bench.Actors.Self], "");
        Probe waiting = bench.Tell(new PublishBroadcast(Subtypes.Chat, RawJson.FromString("waits"), SendOptions.Default, trail));
        bench.Tell(new Escalate(global.Ref));
        bench.Tell(new PublishBroadcast(Subtypes.Chat, RawJson.FromString("waits, too"), SendOptions.Default, trail));

        Assert.Empty(global.Messages);
        bench.Link(Peer(1));

        GossipFrame frame = bench.SentTo(Peer(1))[0];
        waiting.Only<Published>();
        Assert.Equal((Team, bench.Actors.Self, 2), (frame.Network, frame.From, bench.SentTo(Peer(1)).Count));
        Assert.True(BridgeTrail.TryRead(frame.Bridge, out BridgeTrail? sent, out _));
        Assert.Equal((trail.Message, trail.Origin), (sent.Message, sent.Origin));
        Assert.Equal(FrameStanding.Verified, bench.Actors.Mesh.Ports.Verifier.Judge(frame));
    }

    private static (MeshBench Bench, FakeLink Link, FakeLink Other) Start(string settings)
    {
        MeshBench bench = new(settings);
        bench.Connect();
        return (bench, bench.LinkWith(Peer(1)), bench.LinkWith(Peer(2)));
    }
}
