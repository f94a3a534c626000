using System.Globalization;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.NetworkRouterProtocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

/// <summary>Direct messages that only their addressee can read.</summary>
public sealed class MessageEncryptionTests : IDisposable
{
    private readonly RouterBench _bench = new();
    private readonly EcdsaPeerKey _key = EcdsaPeerKey.Create();
    private readonly MessageCipher _cipher = new([]);
    private readonly PeerId _other = Peer(1);

    public void Dispose()
    {
        _bench.Dispose();
        _key.Dispose();
        _cipher.Dispose();
    }

    [Fact]
    public void Message_and_its_retries_are_encrypted_for_a_peer_that_announced_a_key()
    {
        _bench.Link(_key.Id, isNative: true, Capabilities.Hpke);
        Announce();

        _bench.Direct(_key.Id, "hello");
        _bench.Advance(5);

        GossipFrame[] sent = [.. _bench.SentTo(_key.Id).Where(frame => frame.Subtype == Subtypes.DirectMessage)];
        Assert.True(sent.Length > 1);
        Assert.Equal(sent[0].Id, sent[0].Message);
        Assert.All(sent, frame => Assert.Equal("\"hello\"", Open(frame)));
        Assert.All(sent, frame => Assert.DoesNotContain("hello", frame.Content.ToString(), StringComparison.Ordinal));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Key_of_a_legacy_peer_is_answered_also_if_it_overtakes_its_link(bool overtakes)
    {
        if (!overtakes)
            _bench.Link(_other, isNative: false);
        ReceiveLegacyKey();
        if (overtakes)
            _bench.Link(_other, isNative: false);

        Assert.Single(_bench.SentTo(_other), frame => frame.Subtype == Subtypes.KeyExchangeResponse);
    }

    [Fact]
    public void Allowed_legacy_encryption_is_used_without_being_required()
    {
        _bench.Link(_other, isNative: false);
        ReceiveLegacyKey();
        _bench.Advance(5);

        _bench.Tell(new PublishDirect(_other, RawJson.FromString("hello"), new() { AllowLegacyEncryption = true }));

        Assert.DoesNotContain("hello", Assert.Single(Forwarded()).Content.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Id_of_an_encrypted_message_is_not_derived_from_its_numbers()
    {
        _bench.Link(_key.Id, isNative: true, Capabilities.Hpke);
        Announce();

        _bench.Tell(new PublishDirect(_key.Id, RawJson.From(9_007_199_254_740_993), SendOptions.Default));

        GossipFrame sent = Assert.Single(_bench.SentTo(_key.Id));
        Assert.Equal("9007199254740993", Open(sent));
        Assert.False(NumberCommitment.IsIn(sent.Message!.Value));
    }

    [Fact]
    public void Message_waits_for_the_key_of_a_neighbour_and_is_never_sent_as_plaintext()
    {
        _bench.Link(_key.Id, isNative: true, Capabilities.Hpke);
        _bench.Direct(_key.Id, "hello");
        _bench.Advance(1);
        Assert.Empty(_bench.SentTo(_key.Id));

        Announce();

        Assert.Equal("\"hello\"", Open(Assert.Single(_bench.SentTo(_key.Id))));
    }

    [Fact]
    public void Messages_to_a_distant_peer_wait_for_its_key_and_keep_their_order()
    {
        _bench.Link(_other);
        string[] numbers = ["9007199254740993", "2", "3", "4"];
        foreach (string number in numbers)
            _bench.Tell(new PublishDirect(_key.Id, RawJson.From(long.Parse(number, CultureInfo.InvariantCulture)), SendOptions.Default));
        _bench.Advance(3);
        Assert.Empty(Forwarded());

        Announce();

        Assert.Equal(numbers, Forwarded().Select(Open));
        Assert.False(NumberCommitment.IsIn(Forwarded().First().Message!.Value));
    }

    [Fact]
    public void Message_to_an_absent_peer_is_never_sent()
    {
        _bench.Link(_other);

        Probe asker = _bench.Direct(_key.Id, "hello");
        _bench.Advance(11);

        Assert.Equal(MeshErrors.UnknownPeer, asker.Only<PublishFailed>().Code);
        Assert.Empty(Forwarded());
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Peer_that_its_neighbour_finds_gets_plaintext_only_if_it_has_no_key(bool hasKey)
    {
        _bench.Link(_other);
        Probe asker = _bench.Direct(_key.Id, "hello");
        RouteNotice found = new RouteNotice.Found(Assert.Single(_bench.SentTo(_other)).Id, _key.Id) { HasKey = hasKey };

        _bench.Arrive(Frames.Json(_other, found.Encode().ToString(), Subtypes.Ack, "found", more: Frames.To(_bench.Actors.Self)), _other);
        Assert.Empty(Forwarded());
        _bench.Advance(11);

        Assert.Equal(hasKey ? null : "\"hello\"", Forwarded().FirstOrDefault()?.Content.ToString());
        Assert.Equal(hasKey ? MeshErrors.NotEncrypted : MeshErrors.NotAcknowledged, asker.Only<PublishFailed>().Code);
    }

    [Fact]
    public void Peer_with_a_known_key_gets_no_plaintext_even_if_its_link_does_not_announce_encryption()
    {
        Announce();
        _bench.Link(_key.Id);

        _bench.Direct(_key.Id, "hello");

        Assert.Equal("\"hello\"", Open(Assert.Single(_bench.SentTo(_key.Id))));
    }

    [Fact]
    public void Peer_that_cannot_decrypt_gets_plaintext_unless_encryption_is_required()
    {
        _bench.Link(_other);
        _bench.Direct(_other, "hello");
        Assert.Equal("\"hello\"", Assert.Single(_bench.SentTo(_other)).Content.ToString());

        Probe asker = _bench.Tell(new PublishDirect(_other, RawJson.FromString("secret"), new() { RequireEncryption = true }));

        Assert.Equal(MeshErrors.NotEncrypted, asker.Only<PublishFailed>().Code);
        Assert.Single(_bench.SentTo(_other));
    }

    [Fact]
    public void Missing_key_is_reported_as_such_and_not_as_a_missing_acknowledgement()
    {
        _bench.Link(_other);
        _bench.Tell(new LearnRoute(_key.Id, _other, 1, 1));

        Probe asker = _bench.Tell(new PublishDirect(_key.Id, RawJson.FromString("secret"), new() { RequireEncryption = true }));
        _bench.Advance(11);

        Assert.Equal(MeshErrors.NotEncrypted, asker.Only<PublishFailed>().Code);
        Assert.DoesNotContain(_bench.SentTo(_other), frame => frame.Subtype == Subtypes.DirectMessage);
    }

    [Theory]
    [InlineData(250_000, null)]
    [InlineData(262_144, MeshErrors.TooLarge)]
    public void Length_limit_is_the_same_for_encrypted_and_plaintext_messages(int length, string? code)
    {
        _bench.Link(_key.Id, isNative: true, Capabilities.Hpke);
        Announce();

        Probe asker = _bench.Direct(_key.Id, new('a', length));

        Assert.Equal(code, asker.All<PublishFailed>().SingleOrDefault()?.Code);
        Assert.Equal(code is null ? length + 2 : null, _bench.SentTo(_key.Id).Select(Open).FirstOrDefault()?.Length);
    }

    [Fact]
    public void Message_for_this_peer_is_decrypted_and_delivered_once_and_acknowledged()
    {
        _bench.Link(_key.Id);
        string frame = Said("one", "hello", Team);

        _bench.Arrive(frame, _key.Id);
        _bench.Arrive(frame, _key.Id);

        Deliver delivered = _bench.Application.Only<Deliver>();
        Assert.Equal(("\"hello\"", FrameStanding.Verified), (delivered.Opened.ToString(), delivered.Standing));
        Assert.Contains(_bench.SentTo(_key.Id), sent => sent.Subtype == Subtypes.Ack);
    }

    [Fact]
    public void Forged_message_with_the_same_id_does_not_block_the_original()
    {
        _bench.Link(_other);
        using EcdsaPeerKey relay = EcdsaPeerKey.Create();
        FrameId message = FrameId.FromText("one");

        foreach ((string id, PeerId from) in ((string, PeerId)[])[("a", relay.Id), ("b", _key.Id)])
            _bench.Arrive(
                Frames.Signed(relay, Subtypes.DirectMessage, RawJson.FromString("other"), _bench.Actors.Self, id, from, message: message), _other);
        _bench.Arrive(Said("one", "hello", Team), _other);

        Assert.Equal([relay.Id, _key.Id], _bench.Delivered.Select(frame => frame.From));
    }

    [Fact]
    public void Message_from_another_network_or_under_another_name_is_neither_delivered_nor_acknowledged()
    {
        _bench.Link(_key.Id);
        _bench.Link(_other);
        using EcdsaPeerKey thief = EcdsaPeerKey.Create();
        string elsewhere = Said("one", "hello", NetworkName.Parse("elsewhere")), here = Said("two", "hello", Team);
        RawJson stolen = Frames.Read(here).Content;

        _bench.Arrive(elsewhere, _key.Id);
        _bench.Arrive(Frames.Signed(thief, Subtypes.DirectMessage, stolen, _bench.Actors.Self, "two"), _other);
        _bench.Arrive(Frames.Json(Peer(7), stolen.ToString(), Subtypes.DirectMessage, "three", more: Frames.To(_bench.Actors.Self)), _other);

        Assert.Empty(_bench.Delivered);
        Assert.DoesNotContain(_bench.SentTo(_key.Id).Concat(_bench.SentTo(_other)), sent => sent.Subtype == Subtypes.Ack);
        Assert.Equal(3, _bench.Actors.Drops(DropReason.NotOpened));
    }

    private IEnumerable<GossipFrame> Forwarded() => _bench.SentTo(_other).Where(frame => frame.Subtype == Subtypes.DirectMessage);

    private void ReceiveLegacyKey()
    {
        string key = new BrowserCipher(_cipher, new Random(1)).PublicKeyAt(_bench.Actors.Time.Now);
        _bench.Arrive(
            $$$"""
            {"id":"1","type":"gossip","subtype":"key_exchange","content":{"publicKey":{"epub":"{{{key}}}"}},"from":"{{{_other}}}",
             "to":"{{{_bench.Actors.Mesh.Self}}}","networkName":"{{{Team}}}","timestamp":1,"ttl":40,"path":["{{{_other}}}"]}
            """,
            _other);
    }

    private void Announce()
    {
        _bench.Actors.Mesh.Ports.PeerKeys.Encryption.Learn(_key.Id, _cipher.KeyAt(_bench.Actors.Time.Now).PublicKey);
        _bench.Tell(new LearnRoute(_key.Id, _key.Id, 1, 1));
    }

    private string? Open(GossipFrame frame)
    {
        Assert.True(SealedContent.TryRead(frame.Content, out SealedContent? content));
        return _cipher.TryOpen(content, Info(_bench.Actors.Self, _key.Id, Team), Bound(frame.Message!.Value), out byte[]? opened)
            ? System.Text.Encoding.UTF8.GetString(opened)
            : null;
    }

    // A message to the local peer from the owner of the key.
    private string Said(string id, string text, NetworkName network)
    {
        string ours = _bench.Actors.Mesh.Ports.Cipher!.KeyAt(_bench.Actors.Time.Now).PublicKey;
        string info = Info(_key.Id, _bench.Actors.Self, network);
        SealedContent content = _cipher.Seal(
            ours, info, RawJson.FromString(text).Utf8.Span, Bound(FrameId.FromText(id)), _bench.Actors.Time.Now)!;
        return Frames.Signed(_key, Subtypes.DirectMessage, content.Encode(), _bench.Actors.Self, id, message: FrameId.FromText(id));
    }

    private static string Info(PeerId from, PeerId to, NetworkName network) => $"peerpigeon-message/1\n{from}\n{to}\n{network.Value}";

    private static byte[] Bound(FrameId message) => System.Text.Encoding.ASCII.GetBytes(message.ToString());
}
