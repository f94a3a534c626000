using System.Collections.Immutable;
using System.Text;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub.Cluster.Tests;

/// <summary>A legacy hub names each client once, and a process outside its cluster accepts no clients.</summary>
public sealed class LegacyHubSpecs
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Clients_of_a_legacy_hub_are_known_once_the_process_is_in_its_cluster(bool wasMemberBefore)
    {
        using VirtualCluster hub = new() { IsFormed = wasMemberBefore };
        LegacyHub legacy = new();
        hub.Federate(0, legacy);
        hub.Time.Advance(Minute);
        Assert.Equal(wasMemberBefore, legacy.Receiver is not null);

        hub.IsFormed = false;
        legacy.Add(VirtualClient.Name(2));
        hub.Time.Advance(Minute);
        hub.IsFormed = true;
        hub.Time.Advance(Minute);

        Assert.Equal([VirtualClient.Name(2)], hub.Join(1, 1, "den").Discovered);
    }

    private sealed class LegacyHub : ISignalingConnector, ISignalingConnection
    {
        private readonly List<string> _clients = [];

        public ISignalingReceiver? Receiver { get; private set; }

        public long PendingBytes => 0;

        public void Add(string client)
        {
            _clients.Add(client);
            Announce(client);
        }

        public Task<ISignalingConnection> ConnectAsync(Uri hub, PeerId self, CancellationToken stop) => Task.FromResult<ISignalingConnection>(this);

        public Task<ImmutableArray<NetworkListing>> ListNetworksAsync(Uri hub, CancellationToken stop) => throw new NotSupportedException();

        public void Start(ISignalingReceiver receiver)
        {
            Receiver = receiver;
            _clients.ForEach(Announce);
        }

        public SendOutcome TrySend(ReadOnlyMemory<byte> utf8) => SendOutcome.Sent;

        public void Close(string reason) => Receiver = null;

        private void Announce(string client) => Receiver?.OnMessage(
            Encoding.UTF8.GetBytes($$"""{"type":"peer-discovered","data":{"peerId":"{{client}}"},"networkName":"den"}"""), release: null);
    }
}
