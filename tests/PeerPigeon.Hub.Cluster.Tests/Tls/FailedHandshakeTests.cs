using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using static PeerPigeon.Hub.Cluster.Tests.TestServers;

namespace PeerPigeon.Hub.Cluster.Tests;

/// <summary>A process keeps running when its outgoing TLS connection fails.</summary>
public sealed class FailedHandshakeTests
{
    [Fact]
    [Trait("Category", "Long"), Trait("Tier", "Commit")]
    public async Task Process_survives_a_dropped_handshake_and_a_certificate_of_another_authority()
    {
        using TestAuthority authority = new(), other = new();
        int[] ports = FreePorts(3);
        await using HubServer hub = await StartAsync(authority.Secure(At(ports[0])));

        using TcpListener forwarder = new(IPAddress.Loopback, 0);
        forwarder.Start();
        Task failed = ConnectAndFailAsync(hub, ((IPEndPoint)forwarder.LocalEndpoint).Port);
        using (Socket accepted = await forwarder.AcceptSocketAsync().WaitAsync(HangGuard))
            await accepted.ReceiveAsync(new byte[65_536]).WaitAsync(HangGuard);
        await failed;

        await using HubServer stranger = await StartAsync(other.Secure(At(ports[1])));
        await ConnectAndFailAsync(hub, ports[1]);

        await using HubServer joiner = await StartAsync(authority.Secure(At(ports[2], ports[0])));
        await UntilMembersAsync(joiner, 2);
        Assert.Null(CoordinatedShutdown.Get(hub.System).ShutdownReason);
        Assert.True(hub.Gate.IsInCluster);
    }

    private static Task<string> ConnectAndFailAsync(HubServer from, int port)
    {
        Task<string> failed = NextLogAsync(from.System, $":{port}](Id=");      // "TLS handshake failed on channel [from->to](Id=…)"
        from.System.ActorSelection($"akka.ssl.tcp://pigeon-hub@127.0.0.1:{port}/user/hub").Tell(new Identify(null), ActorRefs.NoSender);
        return failed;
    }
}
