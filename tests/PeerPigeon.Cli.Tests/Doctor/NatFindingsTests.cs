using System.Net;
using PeerPigeon.Cli.Doctor;

namespace PeerPigeon.Cli.Tests.Doctor;

public sealed class NatFindingsTests
{
    [Theory]
    [InlineData("", "UdpBlocked")]
    [InlineData("192.0.2.1:5000 192.0.2.1:5000", "None")]
    [InlineData("203.0.113.1:5000", "Unknown")]
    [InlineData("203.0.113.1:6000 203.0.113.1:6000", "EndpointIndependent")]
    [InlineData("203.0.113.1:6000 203.0.113.1:6001", "Symmetric")]
    [InlineData("[2001:db8::1]:5000 203.0.113.1:6000 203.0.113.1:6000", "EndpointIndependent")]
    [InlineData("[2001:db8::1]:5000 [2001:db8::1]:5000", "None")]
    public void NAT_type_is_derived_from_the_addresses_that_the_servers_saw(string seen, string type)
    {
        IPEndPoint[] mapped = [.. seen.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(IPEndPoint.Parse)];

        NatResult result = NatProbe.Classify(mapped, localPort: 5000, own: [IPAddress.Parse("192.0.2.1"), IPAddress.Parse("2001:db8::1")]);

        Assert.Equal(type, result.Type.ToString());
    }

    [Theory]
    [InlineData(true, true, "Ok", "full-size UDP packets and DTLS reach the hub")]
    [InlineData(true, null, "Ok", "full-size UDP packets reach the hub")]
    [InlineData(false, true, "Warning", "small MTU")]
    [InlineData(true, false, "Warning", "DTLS packets are dropped")]
    public void The_path_finding_names_what_is_dropped(bool passesFullSize, bool? passesDtls, string severity, string text)
    {
        Finding finding = Assert.Single(ReachFindings.Of(new WebRtc.PathResult(passesFullSize, passesDtls)));

        Assert.Equal(severity, finding.Severity.ToString());
        Assert.Contains(text, finding.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Links_with_the_same_path_fault_share_a_warning()
    {
        PeerBody faulty = Remote.SampleBodies.Peer with { PeerId = "a", PathFault = "small MTU", PathRemedy = "raise it" };
        PeerBody[] peers = [faulty, Remote.SampleBodies.Peer, faulty with { PeerId = "c" }];

        Assert.Equal(Finding.Warning("node", "link to a and 1 more: small MTU", "raise it"), Assert.Single(NodeChecks.PathFaults(peers)));
    }

    [Fact]
    public void Without_a_relay_every_type_of_NAT_gets_a_warning_with_a_remedy() => Assert.All(Enum.GetValues<NatType>(), type =>
    {
        Assert.Equal(Severity.Ok, ReachFindings.Verdict(type, hasRelay: true).Severity);
        Assert.True(ReachFindings.Verdict(type, hasRelay: false) is { Severity: Severity.Warning, Remedy: not null });
    });
}
