namespace PeerPigeon.WebRtc.Tests;

public sealed class StunPathTestTests
{
    private static readonly UdpAddress Client = UdpAddress.FromIPv4(0xC633_6401, 5000);

    [Fact]
    public void A_healthy_path_passes() => Assert.Equal(new(true, true), Run(_ => true, _ => true));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_small_MTU_and_a_DTLS_filter_are_found_in_either_direction(bool isOutbound)
    {
        PathResult With(Func<byte[], bool> passes) => isOutbound ? Run(passes, _ => true) : Run(_ => true, passes);

        Assert.Equal(new(false, true), With(datagram => datagram.Length <= 1_172));
        Assert.Equal(new(true, false), With(datagram => datagram[0] < DtlsRecords.ChangeCipherSpec));
    }

    [Fact]
    public void Silent_server_gives_an_inconclusive_result() => Assert.Equal(PathResult.Untested, Run(_ => false, _ => true));

    [Fact]
    public void DTLS_is_untested_with_a_server_that_ignores_the_padding()
    {
        StunPathTest test = new(new SplitMix(1).Fill);
        foreach (byte[] request in test.NextRound().Where(request => request[0] == 0))
        {
            byte[] response = new byte[Stun.HeaderBytes];
            _ = new StunWriter(response, StunMethod.Binding, StunClass.Success, request.AsSpan(8, Stun.TransactionBytes));
            test.OnDatagram(default, response);
        }

        Assert.Empty(test.NextRound());
        Assert.Equal(new(true, null), test.Result);
    }

    private static PathResult Run(Func<byte[], bool> passesOut, Func<byte[], bool> passesIn)
    {
        StunPathTest test = new(new SplitMix(1).Fill);
        while (test.NextRound() is { Count: > 0 } requests)
        {
            foreach (byte[] request in requests.Where(passesOut))
            {
                byte[] response = new byte[StunResponder.MaxResponseBytes];
                response = response[..StunResponder.Respond(request, Client, response)];
                Assert.Equal(request.Length, response.Length);
                if (passesIn(response))
                    test.OnDatagram(default, response);
            }
        }

        return test.Result;
    }
}
