using PeerPigeon.WebRtc;

namespace PeerPigeon.Transport.Tests;

public sealed class PathDiagnosisTests
{
    [Theory]
    [InlineData(true, true, "refuses the credentials from the hub", "the clocks of hub and TURN server agree")]
    [InlineData(true, false, "refuses the credentials", "correct the TURN user and password")]
    [InlineData(false, true, "cannot be used", "fix the TURN server")]
    public void Failed_TURN_server_is_named_and_no_other_one_is_suggested(bool refusesCredentials, bool isFromHub, string cause, string remedy)
    {
        TurnFault fault = new(IceServerAddress.Parse("turn:turn.example"), refusesCredentials, isFromHub);

        Assert.All(Enum.GetValues<RemoteStack>(), remote =>
        {
            LinkDiagnosis diagnosis = PathDiagnosis.Explain(UdpStatus.Works, remote, RelayStatus.NotOffered, relayFault: null, fault);

            Assert.EndsWith($"the TURN server turn.example (port 3478) {cause}", diagnosis.Cause, StringComparison.Ordinal);
            Assert.Contains(remedy, diagnosis.Remedy, StringComparison.Ordinal);
            Assert.DoesNotContain("configure a TURN server", diagnosis.Remedy, StringComparison.Ordinal);
        });
    }

    [Theory]
    [InlineData(true, "raise the limit")]
    [InlineData(false, "run pigeon doctor")]
    public void Remedy_for_a_failed_relay_depends_on_whether_it_is_full(bool isFull, string remedy)
    {
        LinkDiagnosis diagnosis = PathDiagnosis.Explain(UdpStatus.Works, RemoteStack.Roaming, RelayStatus.Failed, new("refused", isFull));

        Assert.Contains(remedy, diagnosis.Remedy, StringComparison.Ordinal);
    }
}
