using System.Collections.Immutable;
using System.Text;
using Akka.Configuration;
using Newtonsoft.Json.Linq;
using PeerPigeon.Hocon;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub.Tests;

/// <summary>Federation with a legacy (1.1.3) hub that connects and disconnects.</summary>
public sealed class LegacyHubFederationSpecs : IDisposable
{
    private static readonly Uri Address = new("ws://there.test:3000/?access_token=secret");

    private readonly VirtualHub _hub = new("introductions.top-up = 0");
    private readonly OtherHub _other = new();

    public void Dispose() => _hub.Dispose();

    [Fact]
    public void Legacy_hub_clients_have_sessions_only_while_it_is_connected()
    {
        VirtualClient here = _hub.Join(HubClient.Name(1), "den");
        _hub.Federate(Address, _other);
        _hub.Time.Advance(TimeSpan.FromMinutes(2));
        Assert.InRange(_other.Attempts, 3, 20);      // it had not connected yet

        _other.IsThere = true;
        _hub.Time.Advance(TimeSpan.FromMinutes(1));
        Discover(HubClient.Name(2), "den");
        Assert.Equal(HubClient.Name(2), (string?)Assert.Single(here.Of("peer-discovered"))["data"]!["peerId"]);

        _other.Receiver!.OnClosed(code: null, "gone");
        _hub.Time.RunUntilIdle();
        Assert.Equal(HubClient.Name(2), (string?)Assert.Single(here.Of("peer-disconnected"))["data"]!["peerId"]);

        _hub.Time.Advance(TimeSpan.FromMinutes(1));
        Discover(HubClient.Name(2), "den");
        Assert.Equal(2, here.Of("peer-discovered").Count());
    }

    [Fact]
    public void Signal_to_a_legacy_hub_client_is_sent_to_that_hub()
    {
        VirtualClient here = _hub.Join(HubClient.Name(1), "den");
        _other.IsThere = true;
        _hub.Federate(Address, _other);
        _hub.Time.RunUntilIdle();
        Discover(HubClient.Name(2), "den");

        _ = here.SendText(
            $$$"""{"type":"offer","data":{"type":"offer","sdp":"v=0"},"networkName":"den","targetPeerId":"{{{HubClient.Name(2)}}}"}""");

        JObject offer = Assert.Single(_other.Frames.Select(JObject.Parse), frame => (string?)frame["type"] == "offer");
        Assert.Equal((HubClient.Name(1), HubClient.Name(2)), ((string?)offer["fromPeerId"], (string?)offer["targetPeerId"]));
    }

    [Theory]
    [InlineData("there:3000")]
    [InlineData("ftp://there")]
    public void Invalid_hub_url_is_reported(string address)
    {
        var error = Assert.Throws<ConfigurationException>(
            () => HubSettings.From(HoconConfig.Parse($"peerpigeon.hub.foreign-hubs = [\"{address}\"]")));
        Assert.Contains($"'{address}', which is not a hub URL; write ws://HOST:PORT", error.Message, StringComparison.Ordinal);
    }

    private void Discover(string peer, string network)
    {
        _other.Receiver!.OnMessage(
            Encoding.UTF8.GetBytes($$$"""{"type":"peer-discovered","data":{"peerId":"{{{peer}}}"},"networkName":"{{{network}}}"}"""), release: null);
        _hub.Time.RunUntilIdle();
    }

    private sealed class OtherHub : ISignalingConnector, ISignalingConnection
    {
        public bool IsThere { get; set; }

        public int Attempts { get; private set; }

        public ISignalingReceiver? Receiver { get; private set; }

        public List<string> Frames { get; } = [];

        public long PendingBytes => 0;

        public Task<ISignalingConnection> ConnectAsync(Uri hub, PeerId self, CancellationToken stop)
        {
            Attempts++;
            return IsThere ? Task.FromResult<ISignalingConnection>(this) : Task.FromException<ISignalingConnection>(new SignalingException("refused"));
        }

        public Task<ImmutableArray<NetworkListing>> ListNetworksAsync(Uri hub, CancellationToken stop) => throw new NotSupportedException();

        public void Start(ISignalingReceiver receiver) => Receiver = receiver;

        public SendOutcome TrySend(ReadOnlyMemory<byte> utf8)
        {
            Frames.Add(Encoding.UTF8.GetString(utf8.Span));
            return SendOutcome.Sent;
        }

        public void Close(string reason)
        {
            // No server listens at this address.
        }
    }
}
