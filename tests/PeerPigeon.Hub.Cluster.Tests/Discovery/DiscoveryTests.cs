using System.Net;
using System.Net.Sockets;
using Akka.Configuration;
using Akka.Discovery;
using PeerPigeon.Hocon;

namespace PeerPigeon.Hub.Cluster.Tests;

/// <summary>Three processes of one hub discover each other, each on its own loopback address.</summary>
public sealed class DiscoveryTests
{
    private static readonly IPAddress[] Processes = [IPAddress.Parse("127.0.0.21"), IPAddress.Parse("127.0.0.22"), IPAddress.Parse("127.0.0.23")];

    [LoopbackAddressesFact]
    [Trait("Category", "Long")]
    public async Task Processes_find_each_other_by_DNS()
    {
        FakeDns dns = new(Processes);
        await MeetAsync(() => new DnsDiscovery(dns), "hubs.example");
        Assert.Equal(["hubs.example"], dns.Asked.Distinct());
    }

    [LoopbackAddressesFact]
    [Trait("Category", "Long")]
    public async Task Processes_find_each_other_by_the_API_of_Kubernetes()
    {
        await using FakeKubernetes api = await FakeKubernetes.StartAsync(isSecure: true);
        foreach (IPAddress process in Processes)
            api.Pods.Add(FakeKubernetes.Pod(process.ToString()));
        await MeetAsync(() => new KubernetesDiscovery(api.Server, api.Account), "app=pigeon-hub");
    }

    [Theory]
    [InlineData("127.0.0.1:4053", "", 2, "is empty")]
    [InlineData("127.0.0.1:4053", "hubs.example", 0, "quorum of 0")]
    [InlineData("127.0.0.1:4053", "hubs.example", 101, "use 1 to 100")]
    [InlineData("localhost:4053", "hubs.example", 2, "its IP address")]
    [InlineData("127.0.0.1:0", "hubs.example", 2, "its IP address and its port")]
    public void Invalid_discovery_options_are_refused(string address, string service, int quorum, string told)
    {
        HubClusterOptions cluster = new() { Address = address, Discovery = new DnsDiscovery(new FakeDns()), Service = service, Quorum = quorum };
        var refused = Assert.Throws<ConfigurationException>(() => new HubServerOptions().WithCluster(cluster));
        Assert.Contains(told, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Static_members_and_discovery_cannot_be_combined()
    {
        HubClusterOptions cluster = new()
        {
            Address = "127.0.0.1:4053", Members = ["127.0.0.1:4053"], Discovery = new DnsDiscovery(new FakeDns()), Service = "hubs.example"
        };
        Assert.Contains(
            "either a member list or discovery",
            Assert.Throws<ConfigurationException>(() => new HubServerOptions().WithCluster(cluster)).Message,
            StringComparison.Ordinal);
    }

    private static async Task MeetAsync(Func<ServiceDiscovery> discovery, string service)
    {
        int port = FreePort();
        HubServer[] hubs = await Task.WhenAll(Processes.Select(address => HubServer.StartAsync(Options(address, port, discovery(), service))));
        try
        {
            using CancellationTokenSource timeout = new(TimeSpan.FromSeconds(60));
            while (!hubs.All(static hub => hub.Gate.IsInCluster))
                await Task.Delay(50, timeout.Token);
            Client[] clients = await Task.WhenAll(hubs.Select((hub, i) => new Client(hub.Gate, VirtualClient.Name(i + 1)).JoinAsync("gaming")));
            foreach (Client client in clients)
            {
                foreach (Client other in clients.Where(other => other != client))
                    await client.HearAsync("peer-discovered", frame => (string?)frame["data"]!["peerId"] == other.Id);
            }
        }
        finally
        {
            foreach (HubServer hub in hubs)      // started together, because they wait for each other
                await hub.StopAsync();
        }
    }

    private static HubServerOptions Options(IPAddress address, int port, ServiceDiscovery discovery, string service)
    {
        // After a failed connection attempt, Akka.Remote does not retry that address for this long.
        Config config = HoconConfig.Parse("akka { remote.retry-gate-closed-for = 200ms, loglevel = ERROR, stdout-loglevel = OFF }");
        HubClusterOptions cluster = new()
        {
            Address = $"{address}:{port}", Discovery = discovery, Service = service, Quorum = 3, Settle = TimeSpan.FromSeconds(1)
        };
        return new HubServerOptions { Urls = ["http://127.0.0.1:0"], Config = config }.WithCluster(cluster);
    }

    private static int FreePort()
    {
        using TcpListener listener = new(Processes[0], 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }
}

/// <summary>A test that listens on further loopback addresses. Skipped where only 127.0.0.1 is configured, as on macOS.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class LoopbackAddressesFactAttribute : FactAttribute
{
    public LoopbackAddressesFactAttribute()
    {
        try
        {
            using TcpListener probe = new(IPAddress.Parse("127.0.0.21"), 0);
            probe.Start();
        }
        catch (SocketException)
        {
            Skip = "needs 127.0.0.21 to 127.0.0.23; on macOS, for each: sudo ifconfig lo0 alias 127.0.0.21";
        }
    }
}
