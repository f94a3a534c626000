using PeerPigeon.Cli.Doctor;
using PeerPigeon.Hocon;
using PeerPigeon.Hub;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Cli.Tests.Doctor;

/// <summary>The remedy of a finding fits the reason for which a real hub or TURN server refused.</summary>
public sealed class RemedyTests
{
    private static readonly NetworkName Team = NetworkName.Parse("team");

    [Theory]
    [InlineData(null, "give it with --hub-token-file FILE")]
    [InlineData("an-old-token-of-this-hub", "the last line of --hub-token-file")]
    public async Task Missing_or_wrong_hub_token_names_the_option(string? token, string remedy)
    {
        await using HubServer hub = await HubServer.StartAsync(
            Options("") with { Services = services => services.AddPeerPigeonHubTokens("the-current-token-of-this-hub") });

        IReadOnlyList<Finding> found =
            await new HubChecks(new(hub.Urls[0]), TimeProvider.System, token is null ? null : _ => new(token)).RunAsync(CancellationToken.None);

        Assert.Contains(remedy, found.Single(finding => finding.Check == "session").Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Full_relay_is_not_blamed_on_a_proxy()
    {
        await using HubServer hub = await HubServer.StartAsync(Options("relay.connections = 1"));
        using WebSocketSignalingConnector connector = new();
        SocketChannel occupant =
            await ((IRelayConnector)connector).ConnectToRelayAsync(new(hub.Urls[0]), PeerId.FromBytes(new byte[20]), CancellationToken.None);

        Finding relay = await RelayCheck.RunAsync(new(hub.Urls[0]), Team, token: null, TimeProvider.System, CancellationToken.None);
        occupant.Close(1000, "done");

        Assert.Contains("(relay.connections)", relay.Message, StringComparison.Ordinal);
        Assert.Equal(PathDiagnosis.RelayFull, relay.Remedy);
    }

    [Fact]
    public async Task Exhausted_share_of_global_counts_as_a_full_relay()
    {
        await using HubServer hub = await HubServer.StartAsync(Options("relay.global-share = 0"));

        Finding relay = await RelayCheck.RunAsync(new(hub.Urls[0]), NetworkName.Global, token: null, TimeProvider.System, CancellationToken.None);

        Assert.Equal(PathDiagnosis.RelayFull, relay.Remedy);
    }

    [CoturnFact]
    [Trait("Category", "Long")]
    public async Task Refused_TURN_credentials_from_the_hub_point_to_its_clock_and_secret()
    {
        using Coturn turn = new("--use-auth-secret", "--static-auth-secret=s3cret");
        HubTraversalInfo offer = new(HasRelay: false, new() { Servers = [$"turn:1%3Apeer:expired@{turn.Address}"] });

        IReadOnlyList<Finding> found =
            await new ReachChecks(new("ws://127.0.0.1:9"), offer, Team, token: null, TimeProvider.System).RunAsync([], CancellationToken.None);

        Assert.Contains(PathDiagnosis.HubCredentials, found.Single(finding => finding.Check == "ice").Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void Verdict_does_not_ask_for_a_relay_where_one_exists_and_failed()
    {
        Finding verdict = ReachFindings.Verdict(NatType.Symmetric, hasRelay: false, hasFailedRelay: true);

        Assert.Equal("the relay or TURN server above failed its check; follow the remedy there", verdict.Remedy);
    }

    private static HubServerOptions Options(string settings) => new()
    {
        Urls = ["http://127.0.0.1:0"],
        Config = HoconConfig.Parse($"akka {{ loglevel = OFF, stdout-loglevel = OFF }}\npeerpigeon.hub {{ relay.enabled = on, {settings} }}"),
    };
}
