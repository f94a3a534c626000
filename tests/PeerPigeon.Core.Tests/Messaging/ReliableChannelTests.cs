using System.Buffers;
using PeerPigeon.Protocol;

namespace PeerPigeon.Core.Tests;

public sealed class ReliableChannelTests
{
    private readonly SegmentBuffers _buffers = new();

    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    public void Messages_of_any_size_arrive_once_and_in_order_despite_loss_duplication_and_reordering(int seed)
    {
        var random = new Random(seed);
        byte[][] sent = [.. Enumerable.Range(0, 200).Select(_ => Bytes(random, 1 << random.Next(17)))];
        Queue<byte[]> waiting = new(sent);
        List<byte[]> received = [];
        ReliableChannel[] ends =
        [
            new(() => waiting.TryDequeue(out byte[]? body) ? new SessionMessage.Reply(0, ReplyStatus.Ok, Body: body) : null, (_, _) => { }),
            new(() => null, (bytes, _) => received.Add(((SessionMessage.Reply)SessionMessage.Read(bytes)!).Body.ToArray())),
        ];
        PriorityQueue<(int To, Segment Segment), MonotonicTime> network = new();
        MonotonicTime until = MonotonicTime.Start + TimeSpan.FromMinutes(20);
        for (MonotonicTime now = MonotonicTime.Start; now < until; now += TimeSpan.FromMilliseconds(20))
        {
            while (network.TryPeek(out (int To, Segment Segment) packet, out MonotonicTime due) && due <= now)
                Assert.True(ends[packet.To].Receive(network.Dequeue().Segment, now));
            for (var side = 0; side < 2; side++)
            {
                while (ends[side].Poll(_buffers, now) is { } segment)
                {
                    for (int copies = random.Next(3); copies > 0; copies--)
                        network.Enqueue((1 - side, segment), now + TimeSpan.FromMilliseconds(random.Next(200)));
                }
            }
        }

        Assert.Equal(sent.Select(Convert.ToHexString), received.Select(Convert.ToHexString));
        Assert.All(ends, end => Assert.Equal((0, null), (end.BufferedBytes, end.Deadline)));
    }

    [Fact]
    public void Sender_on_a_link_is_limited_only_by_the_number_of_segments()
    {
        SegmentSender sender = new() { LinkSegmentBytes = 2048 };

        while (sender.HasRoom)
        {
            sender.Add(new byte[sender.SegmentBytes], MonotonicTime.Start);
            sender.Transmit(MonotonicTime.Start);
        }

        Assert.Equal(SegmentSender.MaxSegments, sender.NextNumber - 1);
        Assert.Equal(SegmentSender.MaxSegmentBytes, sender.SegmentBytes);
    }

    [Fact]
    public void Message_that_never_ends_is_refused_at_the_size_limit()
    {
        var channel = new ReliableChannel(() => null, (_, _) => Assert.Fail("nothing is complete"));
        ArrayBufferWriter<byte> fragment = new();
        fragment.WriteNumber(2 * SegmentSender.MaxSegmentBytes);
        fragment.Write(new byte[SegmentSender.MaxSegmentBytes]);

        Assert.Equal(
            SessionMessage.MaxBytes / SegmentSender.MaxSegmentBytes,
            Enumerable.Range(1, 100)
                .TakeWhile(n => channel.Receive(new() { Number = n, Data = fragment.WrittenMemory }, MonotonicTime.Start)).Count());
    }

    [Theory, InlineData(true, 0), InlineData(false, 2)]
    public void Timeout_repeats_the_window_only_if_the_segments_were_lost(bool wasOnlyLate, int repeated)
    {
        SegmentSender sender = new();
        for (var i = 0; i < 3; i++)
        {
            sender.Add(new byte[100], MonotonicTime.Start);
            sender.Transmit(MonotonicTime.Start);
        }

        MonotonicTime timeout = sender.Deadline!.Value, now = timeout + TimeSpan.FromMilliseconds(200);
        sender.OnTimeout(timeout);
        sender.Transmit(timeout);
        sender.OnAck(1, roundTrip: wasOnlyLate ? now - MonotonicTime.Start : now - timeout, now);

        Assert.Equal(repeated, Enumerable.Range(0, 3).Count(_ => sender.Transmit(now) is not null));
    }

    private static byte[] Bytes(Random random, int max)
    {
        var bytes = new byte[random.Next(max)];
        random.NextBytes(bytes);
        return bytes;
    }
}
