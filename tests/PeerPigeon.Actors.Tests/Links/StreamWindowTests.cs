using Akka.Actor;
using PeerPigeon.Actors.Links;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

/// <summary>A transfer on a link with a fixed rate, in virtual time.</summary>
public sealed class StreamWindowTests
{
    private const int ChunkBytes = 16_384, Chunks = 100;
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(1);

    private readonly LinkBench _bench = new("");
    private readonly byte[] _content = [.. Enumerable.Range(0, (Chunks * ChunkBytes) + 5).Select(i => (byte)(i % 251))];

    [Fact]
    public void Slow_link_stays_busy_with_only_milliseconds_of_unsent_data()
    {
        const int BytesPerTick = 1_250;
        RatedLink link = Start(BytesPerTick);
        Run(link, ticks: 300);

        List<long> unsent = Run(link, ticks: 500);

        Assert.DoesNotContain(0, unsent);
        Assert.InRange(unsent.Average() / BytesPerTick, 0, 4);
    }

    [Fact]
    public void Split_chunks_carry_the_content_at_consecutive_offsets()
    {
        Run(Start(bytesPerTick: 1_250), ticks: 1_500);

        ReadOnlyMemory<byte>[] parts = [.. _bench.Link.Sent.Where(frame => frame.IsBinary).Select(frame => frame.Payload)];
        long[] offsets = [.. _bench.Link.Controls.OfType<LinkControl.TransferData>().Select(data => data.Offset)];
        Assert.InRange(parts.Length, 3 * Chunks, 5 * Chunks);
        Assert.True(parts.SelectMany(part => part.ToArray()).SequenceEqual(_content));
        Assert.Equal(offsets.Skip(1).Append(_content.Length), offsets.Zip(parts, (offset, part) => offset + part.Length));
    }

    [Fact]
    public void Fast_link_gets_whole_chunks_and_a_growing_window()
    {
        Run(Start(bytesPerTick: 500_000), ticks: 12);

        Assert.Equal(Chunks + 1, _bench.Link.Sent.Count(frame => frame.IsBinary));
        Assert.Equal(_content.Length, _bench.Link.Sent.Where(frame => frame.IsBinary).Sum(frame => frame.Payload.Length));
    }

    [Theory]
    [InlineData(5_000_000, 10_000)]
    [InlineData(40_000_000, 1_000_000)]
    public void Only_a_fast_link_keeps_a_reserve_for_pauses_of_the_host(long bytesPerSecond, long expected)
    {
        StreamWindow window = new();
        window.Begin(sent: 0, _bench.Clock.Now);

        window.Update(bytesPerSecond, _bench.Clock.Now + TimeSpan.FromSeconds(1));

        Assert.Equal(expected, window.Bytes);
    }

    [Fact]
    public void New_link_does_not_wait_for_the_low_water_mark_of_the_old_one()
    {
        Start(bytesPerTick: 0);
        _bench.Output.OnLinkEnded(isReplaced: true);
        _bench.Remote.Attach(_bench.Remote.LinkNumber + 1, new RatedLink(_bench.Link, bytesPerTick: 0));

        Assert.Equal(SendOutcome.Sent, _bench.Output.SendChunk("{}"u8.ToArray(), new byte[3]));
    }

    private RatedLink Start(int bytesPerTick)
    {
        RatedLink link = new(_bench.Link, bytesPerTick);
        _bench.Remote.Attach(_bench.Remote.LinkNumber + 1, link);
        _bench.Remote.Learn([Capabilities.Streams]);
        OutgoingTransfers transfers = new(_bench.Mesh.Settings.Stream, _bench.Remote, _bench.Output, ActorRefs.Nobody, _bench.Clock, () => { });
        _bench.Output.Writable += transfers.Pump;
        transfers.Open(new("file", Name: null, MimeType: null, _content.Length), ActorRefs.Nobody);
        transfers.Send(new("file", 0, _content, ChunkBytes));
        return link;
    }

    // Returns the unsent bytes after each tick, before the link is refilled.
    private List<long> Run(RatedLink link, int ticks)
    {
        List<long> unsent = [];
        for (var i = 0; i < ticks; i++)
        {
            _bench.Clock.Advance(Tick);
            unsent.Add(link.Transmit());
        }

        return unsent;
    }

    private sealed class RatedLink(FakeLink link, int bytesPerTick) : ILink, ILowWaterLink
    {
        private (long Bytes, Action Callback)? _watch;

        public PeerId Local => link.Local;

        public PeerId Remote => link.Remote;

        public NetworkName Network => link.Network;

        public string Kind => link.Kind;

        public bool IsProven => link.IsProven;

        public long PendingBytes => UnsentBytes;

        public long UnsentBytes { get; private set; }

        public long BytesIn => link.BytesIn;

        public long BytesOut => link.BytesOut;

        public long Transmit()
        {
            long left = UnsentBytes = Math.Max(0, UnsentBytes - bytesPerTick);
            if (_watch is { } watch && left <= watch.Bytes)
            {
                _watch = null;
                watch.Callback();
            }

            return left;
        }

        public void NotifyAtLowWater(long bytes, Action callback) => _watch = (bytes, callback);

        public void Start(ILinkReceiver receiver) => link.Start(receiver);

        public SendOutcome TrySend(LinkFrame frame)
        {
            UnsentBytes += frame.Payload.Length;
            return link.TrySend(frame);
        }

        public void Close(string reason) => link.Close(reason);
    }
}
