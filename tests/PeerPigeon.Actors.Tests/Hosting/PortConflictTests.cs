using System.Net;
using PeerPigeon.Actors.Ports;

namespace PeerPigeon.Actors.Tests;

public sealed class PortConflictTests
{
    [Theory]
    [InlineData("127.0.0.1:5432", "0.0.0.0:5432", true)]
    [InlineData("127.0.0.1:5432", "[::]:5432", true)]
    [InlineData("0.0.0.0:5432", "127.0.0.1:5432", true)]
    [InlineData("[::]:5432", "[::1]:5432", true)]
    [InlineData("127.0.0.2:5432", "127.0.0.1:5432", false)]
    [InlineData("[::1]:5432", "0.0.0.0:5432", false)]
    [InlineData("127.0.0.1:5433", "0.0.0.0:5432", false)]
    public void Forwarded_port_must_not_share_clients_with_a_local_server(string own, string server, bool overlaps) =>
        Assert.Equal(overlaps, ForwardedPorts.Overlaps(IPEndPoint.Parse(own), IPEndPoint.Parse(server)));
}
