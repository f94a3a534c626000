namespace PeerPigeon.WebRtc.Tests;

public sealed class RelayPathTests
{
    private const int Segment = 1_225;

    [Fact]
    public void Datagrams_are_batched_only_beyond_the_rate_of_a_slow_line()
    {
        var random = new SplitMix(1);
        var relay = new RecordingRelay();
        using var path = new RelayPath(null!, null!, relay, new(IceCredentials.Create(random.Fill), IceCredentials.Create(random.Fill)));

        path.Send(now: 0, new byte[(2 * Segment) + 100], Segment);
        Assert.Equal([Segment, Segment, 100], relay.Frames);

        path.Send(now: 1_000, new byte[50 * Segment], Segment);
        path.Send(now: 2_000, new byte[10 * Segment], Segment);
        Assert.Equal(10 * Segment, relay.Frames[^1]);

        path.Send(now: 1_000_000, new byte[2 * Segment], Segment);
        Assert.Equal([Segment, Segment], relay.Frames[^2..]);
        Assert.Equal((64 * Segment) + 100, relay.Frames.Sum());
    }

    private sealed class RecordingRelay : IPacketRelay, IRelayChannel
    {
        public List<int> Frames { get; } = [];

        public IRelayChannel Open(UInt128 key, IRelayReceiver receiver) => this;

        public void Send(ReadOnlySpan<byte> datagrams, int segment) => Frames.Add(datagrams.Length);

        public void Prepare(bool isUrgent)
        {
        }

        public void Dispose()
        {
        }
    }
}
