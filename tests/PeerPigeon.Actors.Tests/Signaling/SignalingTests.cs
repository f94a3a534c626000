using Akka.Actor;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Signaling;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.SignalingProtocol;

namespace PeerPigeon.Actors.Tests;

public sealed class SignalingTests : IDisposable
{
    private const string Connected = """{"type":"connected","data":{"peerId":"0000000000000000000000000000000000000000"},"fromPeerId":"system"}""";
    private readonly VirtualActors _actors = new();
    private readonly IActorRef _signaling;
    private readonly Probe _mesh;

    public SignalingTests() => (_signaling, _mesh) = _actors.StartBelow(SignalingActor.Props(_actors.Mesh));

    public void Dispose() => _actors.Dispose();

    [Fact]
    public void Peer_announces_itself_after_the_connected_message()
    {
        Connect();
        Assert.Empty(_actors.Hub.Last.Sent);

        Say(Connected);

        JObject announce = Assert.Single(_actors.Hub.Last.Sent);
        Assert.Equal(
            ("announce", "team", _actors.Self.ToString()),
            ((string?)announce["type"], (string?)announce["networkName"], (string?)announce["data"]!["peerId"]));
        _mesh.Only<HubJoined>();
        Advance(1);
        Assert.Single(_actors.Hub.Last.Sent);
    }

    [Fact]
    public void A_signal_is_not_sent_before_the_announcement()
    {
        Connect();

        _actors.Tell(_signaling, new SendSignal(VirtualActors.Peer(1), VirtualActors.Team, SignalKind.IceCandidate, RawJson.FromString("c")));

        Assert.Empty(_actors.Hub.Last.Sent);
    }

    [Fact]
    public void Peer_does_not_reconnect_to_a_legacy_hub_within_half_a_second_of_a_close_even_when_switching()
    {
        Connect();
        Say(Connected);
        _actors.Tell(_signaling, new Move(NetworkName.Global));

        Connect();
        Advance(0.49);
        Assert.Single(_actors.Hub.Attempts);
        Advance(0.02);
        Assert.Equal(2, _actors.Hub.Attempts.Count);
    }

    [Fact]
    public void Peer_announces_itself_to_a_silent_hub_after_half_a_second()
    {
        Connect();

        Advance(0.499);
        Assert.Empty(_actors.Hub.Last.Sent);
        Advance(0.001);
        Assert.Equal(["announce"], _actors.Hub.Last.Types);
    }

    [Fact]
    public void Unreachable_hub_is_retried_forever_with_capped_jittered_backoff()
    {
        _actors.Hub.IsDown = true;
        Connect();

        Advance(600);

        TimeSpan[] pauses = [.. _mesh.All<HubLost>().Select(lost => lost.Pause)];
        Assert.InRange(pauses.Length, 60, 200);
        Assert.All(pauses, pause => Assert.InRange(pause, TimeSpan.Zero, TimeSpan.FromSeconds(15)));
        Assert.True(pauses[0] <= TimeSpan.FromSeconds(1));
        Assert.Equal(pauses.Length, pauses.Distinct().Count());
    }

    [Fact]
    public void Hub_that_accepts_and_then_closes_is_retried_with_growing_backoff()
    {
        Connect();
        for (var time = 0; time < 12; time++)
            JoinAndLose("overloaded");

        double[] pauses = [.. _mesh.All<HubLost>().Select(lost => lost.Pause.TotalSeconds)];
        Assert.All(pauses.Take(3), pause => Assert.InRange(pause, 0, 4));
        Assert.Contains(pauses.Skip(5), pause => pause > 5);

        // A connection that lasted for a while is retried at once.
        Say(Connected);
        Advance(60);
        _actors.Hub.Last.Break(1006, "gone");
        Advance(0);
        Assert.InRange(_mesh.All<HubLost>()[^1].Pause.TotalSeconds, 0, 1);
    }

    [Theory]
    [InlineData("Replaced by a newer connection")]
    [InlineData("Peer already connected")]
    public void Peer_that_shares_its_id_with_another_process_backs_off_and_reports_it_once(string reason)
    {
        List<string> warnings = _actors.Warnings();
        Connect();
        for (var time = 0; time < 8; time++)
            JoinAndLose(reason);

        HubLost[] lost = [.. _mesh.All<HubLost>()];
        Assert.Equal(HubLoss.Unreachable, lost[0].Cause);  // it may have been this peer's own previous connection
        Assert.All(lost.Skip(1), again => Assert.Equal(HubLoss.IdInUse, again.Cause));
        Assert.All(lost.Skip(3), again => Assert.InRange(again.Pause.TotalSeconds, 8, 70));
        string warning = Assert.Single(warnings);
        Assert.Contains($"Another process uses peer id {_actors.Self}", warning, StringComparison.Ordinal);
        Assert.Contains("its own directory or id", warning, StringComparison.Ordinal);
    }

    [Fact]
    public void A_hub_is_logged_when_it_is_found_and_once_when_it_is_lost()
    {
        List<string> infos = _actors.Infos();
        _actors.Hub.IsDown = true;
        Connect();
        Advance(60);
        _actors.Hub.IsDown = false;
        Advance(20);
        Say(Connected);
        _actors.Hub.Last.Break(1006, "gone");
        Advance(2);
        _actors.Hub.IsDown = true;
        Connect();
        Advance(20);

        Assert.Collection(
            infos,
            never => Assert.Contains("No hub at", never, StringComparison.Ordinal),
            found => Assert.Contains($"joined as {_actors.Self} in network 'team'", found, StringComparison.Ordinal),
            lost => Assert.Contains("gone (1006)", lost, StringComparison.Ordinal),
            again => Assert.Contains("joined as", again, StringComparison.Ordinal),
            elsewhere => Assert.Contains("No hub at", elsewhere, StringComparison.Ordinal));
    }

    [Fact]
    public void Lost_connection_is_reopened_and_announced_again()
    {
        Connect();
        Say(Connected);

        _actors.Hub.Last.Break(1006, "gone");
        Advance(2);
        Say(Connected);

        Assert.Equal(2, _actors.Hub.Attempts.Count);
        Assert.Equal(["announce"], _actors.Hub.Last.Types);
        Assert.Equal("gone (1006)", _mesh.Only<HubLost>().Reason);
    }

    [Fact]
    public void Peer_sends_goodbye_with_its_network_before_it_closes()
    {
        Connect();
        Say(Connected);

        Probe asker = _actors.NewProbe();
        _actors.Tell(_signaling, new Disconnect(), asker);

        Assert.Equal("team", (string?)_actors.Hub.Last.Sent[^1]["networkName"]);
        Assert.Equal(["announce", "goodbye"], _actors.Hub.Last.Types);
        Assert.Equal("Client disconnect", _actors.Hub.Last.Closed);
        asker.Only<HubLeft>();
        Advance(60);
        Assert.Single(_actors.Hub.Attempts);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Peer_reconnects_to_a_legacy_hub_only_after_the_old_socket_was_cleaned_up(bool onPurpose)
    {
        Connect();
        Say(Connected);

        if (onPurpose)
            _actors.Tell(_signaling, new Disconnect(), _actors.NewProbe());
        else
            _actors.Hub.Last.Break(1006, "gone");
        Connect();

        Advance(0.499);
        Assert.Single(_actors.Hub.Attempts);
        Advance(0.001);
        Assert.Equal(2, _actors.Hub.Attempts.Count);
    }

    [Fact]
    public void Challenge_is_answered_with_a_key_proof()
    {
        Connect();
        Say("""{"type":"challenge","data":{"nonce":"0123456789abcdef0123456789abcdef"},"fromPeerId":"system"}""");

        JToken data = Assert.Single(_actors.Hub.Last.Sent)["data"]!;
        Assert.True(_actors.Mesh.Ports.Verifier.TryGetId((string?)data["key"], out PeerId id));
        Assert.Equal(_actors.Self, id);
        Assert.True(_actors.Mesh.Ports.Verifier.Verify(
            (string)data["key"]!, KeyProof.SignedBytes("0123456789abcdef0123456789abcdef", _actors.Self),
            System.Buffers.Text.Base64Url.DecodeFromChars((string)data["signature"]!)));
    }

    [Fact]
    public void Malformed_messages_are_counted_and_every_message_is_released()
    {
        Connect();
        Say("no json");
        Say("""{"type":"peer-discovered","data":{"peerId":"a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1a1"},"networkName":"team"}""");

        Assert.Equal(1, _actors.Drops(DropReason.MalformedSignal));
        Assert.Equal(2, _actors.Hub.Last.Released);
        Assert.Equal(SignalKind.PeerDiscovered, _mesh.Only<SignalHeard>().Message.Kind);
    }

    [Fact]
    public void Message_for_another_peer_is_ignored()
    {
        Connect();
        Say($$"""{"type":"goodbye","fromPeerId":"{{VirtualActors.Peer(1)}}","targetPeerId":"{{VirtualActors.Peer(2)}}"}""");

        Assert.Empty(_mesh.All<SignalHeard>());
    }

    [Fact]
    public void Signals_that_cannot_be_sent_without_a_hub_are_counted()
    {
        _actors.Tell(_signaling, new SendSignal(VirtualActors.Peer(1), VirtualActors.Team, SignalKind.Offer, FakeTransport.Offer));

        Assert.Equal(1, _actors.Drops(DropReason.SignalingUnavailable));
    }

    private void Connect() => _actors.Tell(_signaling, new Connect(FakeHub.Address, VirtualActors.Team, VirtualActors.Team, Unlisted: false));

    private void JoinAndLose(string reason)
    {
        Say(Connected);
        int attempts = _actors.Hub.Attempts.Count;
        _actors.Hub.Last.Break(1008, reason);
        for (var second = 0; second < 80 && _actors.Hub.Attempts.Count == attempts; second++)
            Advance(1);
        Assert.True(_actors.Hub.Attempts.Count > attempts, "it never came back");
    }

    private void Say(string json)
    {
        _actors.Hub.Last.Deliver(json);
        _actors.Time.RunUntilIdle();
    }

    private void Advance(double seconds) => _actors.Time.Advance(TimeSpan.FromSeconds(seconds));
}
