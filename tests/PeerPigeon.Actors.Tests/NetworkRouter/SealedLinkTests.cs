using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.NetworkRouterProtocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

/// <summary>A frame that a neighbour authored and sent over a sealed link needs no signature check unless it is forwarded.</summary>
public sealed class SealedLinkTests : IDisposable
{
    private readonly RouterBench _bench = new();
    private readonly EcdsaPeerKey _key = EcdsaPeerKey.Create(), _wrong = EcdsaPeerKey.Create();
    private readonly PeerId _other = Peer(1);

    public void Dispose()
    {
        _bench.Dispose();
        _key.Dispose();
        _wrong.Dispose();
    }

    [Fact]
    public void Frame_that_is_not_forwarded_is_trusted_and_only_spot_checked()
    {
        _bench.LinkSealed(_key.Id);

        Say(_wrong, 200);

        Assert.InRange(_bench.Delivered.Count(), 150, 195);
        Assert.All(_bench.Application.All<Deliver>(), heard => Assert.Equal(FrameStanding.Verified, heard.Standing));
        Assert.Equal(200 - _bench.Delivered.Count(), Blamed());
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public void Signature_is_always_checked_on_an_unsealed_link_and_before_forwarding(bool isSealed, bool hasOthers)
    {
        Link(_key.Id, isSealed);
        if (hasOthers)
            _bench.Link(_other);

        Say(_wrong, 50);
        Say(_key, 1);

        Assert.Single(_bench.Delivered);
        Assert.Equal(50, Blamed());
    }

    [Fact]
    public void Frame_of_another_author_is_checked_on_a_sealed_link_too()
    {
        _bench.LinkSealed(_other);

        for (var i = 0; i < 50; i++)
            _bench.Arrive(Frames.Signed(_wrong, Subtypes.Chat, RawJson.FromString("hello"), to: null, $"{i}", _key.Id), _other);

        Assert.Empty(_bench.Delivered);
    }

    [Fact]
    public void Neighbour_that_missed_an_unverified_frame_gets_it_only_if_the_signature_is_valid()
    {
        _bench.LinkSealed(_key.Id);
        _bench.LinkGossip(_other);
        _bench.Arrive(Frames.Signed(_key, Subtypes.Chat, RawJson.FromString("first"), to: null, "first"), _key.Id);
        _bench.Notice(_other, new LinkControl.Prune(_key.Id));
        _bench.Forget(_other);
        Say(_wrong, 50);
        Say(_key, 50, "true");
        (FrameId[] wrong, FrameId[] right) = ([.. Ids("frame")], [.. Ids("true")]);
        int found = Blamed();
        Assert.InRange(found, 0, 25);

        _bench.Notice(_other, new LinkControl.Want([.. wrong], Grafts: false));
        Assert.Empty(_bench.SentTo(_other));
        Assert.Equal(50, Blamed());

        _bench.Notice(_other, new LinkControl.Want([.. right], Grafts: false));
        Assert.Equal(right, _bench.SentTo(_other).Select(frame => frame.Id));
    }

    [Fact]
    public void Dht_messages_to_a_neighbour_are_sent_without_a_gossip_frame_and_retries_are_routed()
    {
        _bench.LinkSealed(_other, Capabilities.LinkRecords);

        _bench.Tell(new SendRouted(_other, Subtypes.Dht, Find));
        LinkControl told = Assert.Single(_bench.ControlSentTo(_other));
        Assert.Equal(Find.ToString(), Assert.IsType<LinkControl.Records>(told).Content.ToString());
        Assert.Empty(_bench.SentTo(_other));

        _bench.Tell(new SendRouted(_other, Subtypes.Dht, Find, Way: 1));
        Assert.True(Assert.Single(_bench.SentTo(_other)).IsSigned);
    }

    [Theory]
    [InlineData(false, Capabilities.LinkRecords)]
    [InlineData(true, Capabilities.DhtBatches)]
    public void Dht_messages_are_signed_when_the_link_is_unsealed_or_the_neighbour_lacks_support(bool isSealed, string capability)
    {
        Link(_other, isSealed, capability);

        _bench.Tell(new SendRouted(_other, Subtypes.Dht, Find));

        Assert.True(Assert.Single(_bench.SentTo(_other)).IsSigned);
    }

    [Fact]
    public void Dht_messages_from_a_neighbour_reach_the_dht_unless_it_is_graylisted()
    {
        Probe server = _bench.Actors.NewProbe();
        _bench.Tell(new Serve(Subtypes.Dht, server.Ref));

        // A message from the link's actor may arrive before the notification that the link exists.
        _bench.Tell(new LinkDatagramReceived(_other, UnicastKind.Record, Find, new(default, isBinary: false, owner: null)));
        Assert.Equal(_other, server.Only<LinkDatagramReceived>().From);

        _bench.LinkSealed(_other);
        _bench.Tell(new ScoringProtocol.Silence(_other, IsSilenced: true));
        _bench.Tell(new LinkDatagramReceived(_other, UnicastKind.Record, Find, new(default, isBinary: false, owner: null)));
        Assert.Single(server.All<LinkDatagramReceived>());
        Assert.Equal(1, _bench.Actors.Drops(DropReason.Silenced));
    }

    private static RawJson Find => new RecordMessage.Find(1, "team:doc").Encode();

    private void Link(PeerId peer, bool isSealed, params string[] more)
    {
        if (isSealed)
            _bench.LinkSealed(peer, more);
        else
            _bench.Link(peer, isNative: true, more);
    }

    private void Say(EcdsaPeerKey signer, int count, string name = "frame")
    {
        for (var i = 0; i < count; i++)
            _bench.Arrive(SignedBy(signer, $"{name}{i}"), _key.Id);
    }

    // The key of the neighbour with a signature that another key made.
    private string SignedBy(EcdsaPeerKey signer, string id)
    {
        string frame = Frames.Signed(signer, Subtypes.Chat, RawJson.FromString("hello"), to: null, id, _key.Id);
        return frame.Replace(signer.PublicKey, _key.PublicKey, StringComparison.Ordinal);
    }

    private static IEnumerable<FrameId> Ids(string name) => Enumerable.Range(0, 50).Select(i => FrameId.FromText($"{name}{i}"));

    private int Blamed() =>
        _bench.Network.All<ScoringProtocol.Misbehaved>().Count(act => act.Peer == _key.Id && act.Kind == Core.Misbehaviour.ForgedSignature);
}
