using System.Globalization;
using System.Net;
using PeerPigeon.Lab.Machines;

namespace PeerPigeon.Cli.Tests.Lab;

public class LabSubnetTests
{
    [Theory]
    [InlineData("10.77.0", "127.0.0.1/8", "192.0.2.2/24")]
    [InlineData("10.78.0", "10.77.0.129/25")]
    [InlineData("172.27.77", "10.1.2.3/8")]
    [InlineData("192.168.177", "10.1.2.3/8", "172.16.0.1/12")]
    public void Subnet_does_not_overlap_the_networks_of_the_host(string subnet, params string[] used) => Assert.Equal(
        subnet, LabSubnet.Choose([.. used.Select(Parse)]));

    private static (IPAddress Address, int Bits) Parse(string text) =>
        (IPAddress.Parse(text.Split('/')[0]), int.Parse(text.Split('/')[1], CultureInfo.InvariantCulture));
}
