using System.Net;

namespace PeerPigeon.WebRtc.Tests;

public sealed class StunResponderTests
{
    private static readonly UdpAddress Server = UdpAddress.FromIPv4(0xC000_0201, 3478);

    [Theory]
    [InlineData("203.0.113.7:40000")]
    [InlineData("[2001:db8::7]:1")]
    public void A_probe_learns_its_address(string text)
    {
        var from = UdpAddress.From(IPEndPoint.Parse(text));
        (StunProbe probe, byte[] request) = Request();
        byte[] response = new byte[StunResponder.MaxResponseBytes];

        int length = StunResponder.Respond(request, from, response);

        Assert.True(probe.Receive(0, Server, response.AsSpan(0, length)));
        Assert.Equal(from, probe.Mapped);
    }

    [Fact]
    public void A_response_gets_no_response_so_two_servers_cannot_be_made_to_loop()
    {
        byte[] response = new byte[StunResponder.MaxResponseBytes];
        int length = StunResponder.Respond(Request().Bytes, Server, response);

        Assert.Equal(0, StunResponder.Respond(response.AsSpan(0, length), Server, new byte[StunResponder.MaxResponseBytes]));
    }

    [Fact]
    public void Damaged_requests_never_throw_and_amplify_little()
    {
        var random = new SplitMix(1);
        byte[] response = new byte[StunResponder.MaxResponseBytes];
        var from = UdpAddress.From(IPEndPoint.Parse("[2001:db8::7]:1"));
        for (var i = 0; i < 20_000; i++)
        {
            byte[] request = Request().Bytes;
            request[random.Next(request.Length)] = (byte)random.Next(256);
            int length = random.Next(request.Length + 1);

            Assert.InRange(StunResponder.Respond(request.AsSpan(0, length), from, response), 0, 2.2 * length);
        }
    }

    private static (StunProbe Probe, byte[] Bytes) Request()
    {
        var probe = new StunProbe(Server, new SplitMix(1).Fill);
        probe.Start(0);
        byte[] request = new byte[64];
        return (probe, request[..probe.Poll(0, request)]);
    }
}
