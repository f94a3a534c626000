using System.Text;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

public sealed class SignalRouteSelectionTests
{
    [Fact]
    public void After_a_link_whose_candidates_came_through_the_mesh_the_next_offer_goes_through_the_hub()
    {
        using var bench = new MeshBench();
        using EcdsaPeerKey ben = ImpersonationTests.KeyBelowOurs();
        bench.Connect();
        FakeLink link = bench.LinkWith(ben.Id, isSealed: true);
        bench.Discover(ben.Id);
        Assert.True(RawJson.TryParse(
            Encoding.UTF8.GetBytes("""{"type":"ice-candidate","data":{"candidate":""}}"""), ProtocolLimits.Default, out RawJson candidate, out _));
        bench.Deliver(link, Frames.Signed(ben, Subtypes.Dht, new RecordMessage.Signal(candidate).Encode(), bench.Actors.Self, "one"));

        link.Break("no path");
        bench.Actors.Time.Advance(TimeSpan.FromSeconds(5));

        FakeAttempt attempt = bench.Actors.Links.Last;
        Assert.True(attempt.IsOffer);
        attempt.Observer.OnEmit(SignalKind.Offer, FakeTransport.Offer);
        bench.Actors.Time.RunUntilIdle();
        Assert.Single(bench.SentToHub("offer"));
    }
}
