using System.Net;
using System.Net.Sockets;
using Akka.Configuration;
using static PeerPigeon.Hub.Cluster.Tests.TestServers;

namespace PeerPigeon.Hub.Cluster.Tests;

/// <summary>What <c>pigeon hub --cluster</c> runs: servers of one hub, with TLS between them.</summary>
[Trait("Category", "Long")]
public sealed class HubClusterServerTests
{
    [Fact]
    public async Task Only_processes_with_certificates_of_the_same_authority_form_a_hub()
    {
        using TestAuthority authority = new(), foreign = new("CN=foreign authority");
        int[] ports = FreePorts(4);
        await using HubServer first = await StartAsync(authority.Secure(At(ports[0], ports[0])));
        await using HubServer second = await StartAsync(authority.Secure(At(ports[1], ports[0])));
        await UntilMembersAsync(second, 2);

        using CertificateFolder trustsBoth = new(foreign.Sign("stranger"), foreign, authority);
        await RefusesAsync(first, trustsBoth.Secure(At(ports[2], ports[0])), "(CN=stranger): it was signed by");
        await RefusesAsync(first, At(ports[3], ports[0]), "TLS handshake failed");
    }

    [Fact]
    public async Task A_second_process_cannot_share_the_cluster_port_and_a_restart_can_bind_it()
    {
        int port = FreePorts(1)[0];
        await using (HubServer first = await StartAsync(At(port)))
        {
            var refused = await Assert.ThrowsAsync<IOException>(() => StartAsync(At(port)));
            Assert.Contains($"127.0.0.1:{port}", refused.Message, StringComparison.Ordinal);

            using TcpClient connection = new();      // the server closes it first, which leaves the port in TIME_WAIT
            await connection.ConnectAsync(IPAddress.Loopback, port);
            await first.StopAsync();
        }

        await using HubServer restarted = await StartAsync(At(port));
        await UntilMembersAsync(restarted, 1);
    }

    [Theory]
    [InlineData("192.0.2.7:4053", "certificate")]
    [InlineData("0.0.0.0:4053", "certificate")]
    [InlineData("nowhere", "HOST:PORT")]
    [InlineData("127.0.0.1:x", "HOST:PORT")]
    public void Non_loopback_address_needs_a_certificate_and_a_malformed_one_is_reported(string address, string told)
    {
        var refused = Assert.Throws<ConfigurationException>(() => new HubServerOptions().WithCluster(new() { Address = address }));
        Assert.Contains(address, refused.Message, StringComparison.Ordinal);
        Assert.Contains(told, refused.Message, StringComparison.Ordinal);
    }

    // The untrusted process runs until the expected reason is logged: on a busy machine its first handshake may fail for another one.
    private static async Task RefusesAsync(HubServer member, HubClusterOptions cluster, string reason)
    {
        Task refused = NextLogAsync(member.System, reason);
        await using HubServer stranger = await StartAsync(cluster);
        await refused;

        Assert.Equal(2, Akka.Cluster.Cluster.Get(member.System).State.Members.Count);
        Assert.False(stranger.Gate.IsInCluster);
        using HttpClient http = new();
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await http.GetAsync($"{stranger.Urls[0]}/health/ready")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync($"{stranger.Urls[0]}/health/live")).StatusCode);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await http.GetAsync($"{stranger.Urls[0]}/networks")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync($"{member.Urls[0]}/networks")).StatusCode);
    }
}
