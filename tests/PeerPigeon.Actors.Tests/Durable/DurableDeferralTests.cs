using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>The messages of a blocked topic wait at their sender once they have filled a quarter of the addressee's quota.</summary>
[Trait("Tier", "Commit")]
public sealed class DurableDeferralTests : DurableSpec
{
    private static readonly string Padding = new('x', 20_000);

    public DurableDeferralTests() : base("peerpigeon.storage.queue-bytes = 1 MiB")
    {
        foreach (TestPeer other in (TestPeer[])[AddWithDisk("shop-1"), AddWithDisk("shop-2")])
        {
            Pass(10);
            for (var i = 0; i < 24; i++)
                World.Run(() => other.Mesh.EnqueueAsync(Edge.Id, "unserved", Padding, TimeSpan.FromDays(1)));
        }

        Pass(10);
    }

    [Theory]
    [InlineData("nothing")]
    [InlineData("addressee restarts")]
    [InlineData("sender restarts")]
    [InlineData("sender is away")]
    [InlineData("first is cancelled")]
    public void Other_topics_pass_and_the_deferred_messages_follow_in_order(string change)
    {
        List<int> sales = Serve(Edge, "sales");
        EnqueuedMessage[] logs = EnqueueLogs(10);
        AwaitReceipt(Enqueue(1, "sales"));
        Assert.InRange(UsageOf(Edge).Incoming.Sum(depth => depth.Bytes), 0, 300_000);
        Action act = change switch
        {
            "addressee restarts" => () => Restart(Edge),
            "sender restarts" => () => Restart(Office),
            "sender is away" => () => Office.Crash(),
            "first is cancelled" => () => Cancel(logs[0]),
            _ => () => { },
        };
        if (change == "sender is away")
            AwaitCopies(1);
        act();
        Pass(120);

        List<TopicMessage<string>> received = Subscribe<string>(Edge, "logs");
        Pass(change == "sender is away" ? 600 : 10);
        Assert.Equal(change == "first is cancelled" ? "123456789" : "0123456789", string.Concat(received.Select(one => one.Value[0])));
        Assert.Single(sales);
    }

    [Fact]
    public void Deferred_message_is_not_counted_as_a_copy_and_later_ones_stay_off_the_line()
    {
        Array.ForEach([.. World.Peers.Where(peer => peer != Office && peer != Edge)], peer => peer.Leave());
        Pass(300);      // the sender is a custodian of the others' messages, and delivers those first
        long before = World.Links.Counters.BytesDelivered;
        EnqueueLogs(10);
        Pass(600);
        Assert.InRange(World.Links.Counters.BytesDelivered - before, Padding.Length, 4 * Padding.Length);
        Fails(MeshErrors.NotAcknowledged, () => AwaitCopies(1));
    }

    [Fact]
    public void Strict_message_does_not_pass_those_that_wait_at_the_sender()
    {
        List<string> order = [];
        EnqueueLogs(3);
        EnqueuedMessage strict = Enqueue("s", "sales", options: new() { StrictOrder = true }), last = Enqueue("t", "sales");
        Receive("sales");
        Pass(60);
        Assert.Empty(order);
        Receive("logs");
        Array.ForEach([strict, last], AwaitReceipt);
        Assert.Equal("012st", string.Concat(order));

        void Receive(string topic) => Edge.Mesh.Handle<string, int>(topic, (value, _) =>
        {
            order.Add(value[..1]);
            return Task.FromResult(0);
        });
    }

    [Fact]
    public void Message_that_its_sender_has_lost_blocks_its_topic_only_for_a_while()
    {
        Array.ForEach([.. World.Peers.Where(peer => peer != Office && peer != Edge)], peer => peer.Leave());
        Action restore = Office.State!.Disk.BackUp();
        EnqueueLogs(1);
        Office.Crash();
        restore();
        Office.Start();
        List<TopicMessage<string>> received = Subscribe<string>(Edge, "logs");
        Enqueue("new", "logs");
        Pass(900);
        Assert.Equal("new", Assert.Single(received).Value);
    }

    private EnqueuedMessage[] EnqueueLogs(int count) =>
    [
        .. Enumerable.Range(0, count).Select(i =>
        {
            EnqueuedMessage sent = Enqueue($"{i}{Padding}", "logs");
            Pass(1);
            return sent;
        }),
    ];
}
