namespace PeerPigeon.WebRtc.Tests.Sctp;

public sealed class SendQueueTests
{
    private static readonly SctpOptions Options = new();

    private readonly SendQueue _queue;

    public SendQueueTests()
    {
        var statistics = new SctpStatistics();
        var life = new AssociationContext(Options, new(Options), _ => { });
        _queue = new(Options, life, new(Options, new SctpEnd(Options, new Random(1).NextBytes)), statistics);
    }

    [Fact]
    public void Streams_are_served_round_robin_by_message()
    {
        Add(stream: 1, bytes: 10);
        Add(stream: 1, bytes: 11);
        Add(stream: 2, bytes: 20);

        Assert.Equal([10, 20, 11], [Send(), Send(), Send()]);
    }

    [Fact]
    public void Started_message_is_sent_completely_before_the_next()
    {
        Add(stream: 1, bytes: 10);
        Add(stream: 2, bytes: 20);
        OutMessage first = _queue.Next(0)!;

        _queue.Take(9);

        Assert.Same(first, _queue.Next(0));
        _queue.Take(1);
        Assert.NotSame(first, _queue.Next(0));
    }

    [Fact]
    public void Reset_waits_for_earlier_messages_and_blocks_later_ones()
    {
        Add(stream: 1, bytes: 10);
        _queue.TryReset(1);
        Add(stream: 1, bytes: 11);
        Assert.Empty(_queue.DueResets);

        Assert.Equal(10, Send());
        Assert.Null(_queue.Next(0));
        OutStream stream = Assert.Single(_queue.DueResets);
        _queue.Restart(stream);

        Assert.Equal((11, 0), (_queue.Next(0)!.Bytes.Length, _queue.Next(0)!.Ssn));
    }

    private void Add(ushort stream, int bytes) => Assert.Equal(SctpSend.Sent, _queue.TryAdd(0, stream, 53, new byte[bytes], default, null));

    private int Send()
    {
        int bytes = _queue.Next(0)!.Bytes.Length;
        _queue.Take(bytes);
        return bytes;
    }
}
