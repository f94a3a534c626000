using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests.Fallback;

/// <summary>A fixture with one mesh of network "team", a fake hub and fake links, and helpers to make it fall back and return.</summary>
public abstract class FallbackBench : IDisposable
{
    private protected MeshBench Bench { get; } = new();

    public void Dispose()
    {
        Bench.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected FakeLink FallBack(bool connect = true)
    {
        if (connect)
            ConnectToOurHub();
        Advance(13);
        Count(active: [], away: [Bench.Actors.Self]);
        return LinkIn("global", Peer(1));
    }

    private protected FakeLink ComeHome()
    {
        Count(active: [Peer(7)], away: [Bench.Actors.Self]);
        Advance(5.5);
        return LinkIn("team", Peer(7));
    }

    protected void ConnectToOurHub()
    {
        Bench.Run(() => Bench.Mesh.ConnectAsync());
        Bench.Actors.Time.RunUntilIdle();
        Bench.DeliverFromHub("""{"type":"connected","data":{"peerId":"0000000000000000000000000000000000000000","hub":{"name":"test","version":"1","epoch":"a","capabilities":["counts/1"]}},"fromPeerId":"system"}""");
        Count(active: [Bench.Actors.Self], away: []);
    }

    protected void Count(PeerId[] active, PeerId[] away)
    {
        var counts = new NetworkCountsData(active.Length, away.Length) { Ids = [.. active], AwayIds = [.. away] };
        Bench.DeliverFromHub(System.Text.Encoding.UTF8.GetString(SignalCodec.Encode(
            SignalMessage.Create(SignalKind.NetworkCounts, counts.ToJson(), fromSystem: true, network: Team))));
    }

    private protected FakeLink LinkIn(string network, PeerId peer)
    {
        Bench.OfferBy(peer, network);
        FakeLink link = Bench.Actors.Links.Last.Open();
        Bench.Actors.Time.RunUntilIdle();
        return link;
    }

    // Completes the close and the pause, after which the legacy hub accepts a new connection.
    protected void Reopen()
    {
        Bench.Actors.Hub.Last.Break(1000, "Client disconnect");
        Advance(0.6);
        Bench.DeliverFromHub("""{"type":"connected","data":{"peerId":"0000000000000000000000000000000000000000"},"fromPeerId":"system"}""");
    }

    protected Task<SentMessage> Publish(string text, bool carry)
    {
        Task<SentMessage>? sent = null;
        Bench.Run(() =>
        {
            sent = Bench.Mesh.SendMessageAsync(text, new(carry));      // started in the runtime, so it continues there and not on the thread pool
            return Task.CompletedTask;
        });
        Bench.Actors.Time.RunUntilIdle();
        return sent!;
    }

    protected void Advance(double seconds) => Bench.Actors.Time.Advance(TimeSpan.FromSeconds(seconds));
}
