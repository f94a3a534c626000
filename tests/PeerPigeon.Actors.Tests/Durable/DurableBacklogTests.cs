using PeerPigeon.Actors.Durable;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Queues that are longer than the window in memory behave like short ones.</summary>
[Trait("Tier", "Commit")]
public sealed class DurableBacklogTests() : DurableSpec("peerpigeon.storage.queue-window = 4")
{
    // More than a transfer reads at once.
    private const int Backlog = 600;

    private static readonly CallOptions Strict = new() { StrictOrder = true };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Custodian_delivers_the_whole_backlog_in_order_after_restarts(bool awaitsCopies)
    {
        Edge.Leave();
        Pass(15);
        EnqueueMany(Backlog);
        if (awaitsCopies)
            AwaitCopies(1);
        else
            Pass(60);
        Office.Crash();
        Restart(Carrier);
        Assert.Equal(Backlog, Assert.Single(UsageOf(Carrier).Custody).Waiting);

        Edge.Start();
        Pass(120);
        Restart(Edge);
        Assert.Equal(Backlog, Assert.Single(UsageOf(Edge).Incoming).Waiting);
        List<int> handled = Serve(Edge);
        Pass(120);
        Assert.Equal(Enumerable.Range(0, Backlog), handled);

        Office.Start();
        Pass(1800);
        Assert.Equal((Backlog, 0, 0), (handled.Count, Assert.Single(UsageOf(Office).Outgoing).Waiting, World.Peers.Sum(Bodies)));
    }

    [Fact]
    public void Copies_are_not_confirmed_while_the_end_of_the_backlog_has_none()
    {
        Edge.Leave();
        Pass(15);
        EnqueueMany(20);
        AwaitCopies(1);
        Carrier.IsDiskFull = true;
        Enqueue(20);

        Fails(MeshErrors.NotAcknowledged, () => AwaitCopies(1));
    }

    [Fact]
    public void Each_message_crosses_the_line_once()
    {
        List<string> handled = [];
        Edge.Mesh.Handle<string, int>("work", async (value, cancel) =>
        {
            handled.Add(value);
            await Delay(0.05, cancel);
            return 0;
        });
        long before = World.Links.Counters.BytesDelivered;

        World.Run(() => Task.WhenAll(Enumerable.Range(0, 100)
            .Select(_ => Office.Mesh.EnqueueAsync(Edge.Id, "work", new string('x', 10_000), TimeSpan.FromHours(1)))));
        Pass(60);

        Assert.Equal(100, handled.Count);
        Assert.InRange(World.Links.Counters.BytesDelivered - before, 1_000_000, 1_500_000);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Spilled_messages_are_listed_recognized_cancelled_and_expired(bool isWork, bool restarts)
    {
        To to = isWork ? To.Any : Edge.Id;
        EnqueuedMessage[] sent = [.. Enumerable.Range(0, 30).Select(value => Send(value, seconds: value == 20 ? 100 : 3600))];
        if (restarts)
            Restart(Office);

        Assert.Equal(sent.Select(message => message.MessageId), List(new()).Select(message => message.MessageId));
        Assert.Equal(sent[11..14].Select(one => one.MessageId), List(new() { After = sent[10].MessageId, Limit = 3 }).Select(one => one.MessageId));
        Assert.Equal(sent[15] with { IsDuplicate = true }, Send(15, 3600));
        Assert.Equal(16, World.Run(() => Office.Mesh.Queue.GetContentAsync(sent[16].MessageId)).ValueAs<int>());
        Cancel(sent[17]);
        Fails(MeshErrors.Expired, () => AwaitReceipt(sent[20]));
        Pass(1);      // the addressee's deadline is later by the transit time
        World.Run(() => Office.Mesh.Queue.RetryAsync(sent[20].MessageId));
        Send(30, 3600);
        Assert.Equal(30, Assert.Single(UsageOf(Office).Outgoing).Waiting);

        List<int> handled = Serve(Edge, options: new() { MaxConcurrency = 1 });
        Pass(60);

        Assert.Equal([.. Enumerable.Range(0, 30).Except([17, 20]), 20, 30], handled);
        Assert.Equal(0, World.Peers.Sum(Bodies));

        EnqueuedMessage Send(int value, double seconds) => Enqueue(value, seconds: seconds, to: to, options: new() { DeduplicationKey = $"{value}" });
    }

    [Fact]
    public void Other_topic_passes_a_blocked_backlog()
    {
        List<int> other = Serve(Edge, "other");
        EnqueueMany(Backlog);
        Enqueue(1, "other");
        Pass(30);

        Assert.Equal([1], other);
        Assert.Equal(Backlog, Assert.Single(UsageOf(Edge).Blocked).Waiting);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Other_topic_does_not_pass_a_spilled_strict_message(bool isWork)
    {
        To to = isWork ? To.Any : Edge.Id;
        List<int> other = Serve(Edge, "other");
        EnqueueMany(20, to);
        EnqueuedMessage strict = Enqueue(20, to: to, options: Strict);
        Enqueue(1, "other", to: to);
        Pass(60);
        Assert.Empty(other);

        Cancel(strict);
        Pass(30);

        Assert.Equal([1], other);
    }

    [Fact]
    public void Topics_of_a_backlog_keep_their_common_order_in_batches()
    {
        for (var value = 0; value < 100; value++)
            Enqueue(value, value / 10 % 2 == 0 ? "work.even" : "work.odd");
        Pass(30);
        List<int> handled = [];

        Edge.Mesh.HandleBatch<int>("work.*", (batch, _) =>
        {
            handled.AddRange(batch.Select(message => message.Value));
            return Task.CompletedTask;
        });
        Pass(30);

        Assert.Equal(Enumerable.Range(0, 100), handled);
    }

    [Fact]
    public void Message_to_every_member_keeps_its_place_in_a_backlog()
    {
        EnqueueMany(20);
        World.Run(() => Office.Mesh.EnqueueAllAsync(To.Tag("role", "edge"), "work", 20, TimeSpan.FromHours(1)));
        Enqueue(21);
        Restart(Office);

        List<int> handled = Serve(Edge);
        Pass(60);

        Assert.Equal(Enumerable.Range(0, 22), handled);
    }

    [Fact]
    public void Work_that_keeps_failing_does_not_hold_back_the_rest()
    {
        EnqueueMany(130, To.Any);
        HashSet<int> handled = [];

        Edge.Mesh.Handle<int, bool>("work", (value, _) => Task.FromResult(value < 100 ? throw new InvalidOperationException() : handled.Add(value)));
        Pass(900);

        Assert.Equal(Enumerable.Range(100, 30), handled.Order());
    }

    [Fact]
    public void Spilled_messages_expire_at_an_addressee_that_was_suspended()
    {
        EnqueueMany(10);
        for (var value = 10; value < 20; value++)
            Enqueue(value, seconds: 3600);
        Pass(10);
        Array.ForEach([Office, Carrier], peer => peer.Leave());
        Pass(10);

        Edge.ClockOffset = TimeSpan.FromHours(2);
        List<int> handled = Serve(Edge);
        Pass(60);

        Assert.Equal(Enumerable.Range(0, 10), handled);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Retried_backlog_keeps_its_ids_its_keys_and_its_order_through_a_restart(bool isForAll)
    {
        EnqueuedMessage[] sent = [.. Enumerable.Range(0, 20).Select(Send)];
        Pass(60);
        Restart(Office);
        Enqueue(-1);
        int retried = World.Run(() => Office.Mesh.Queue.RetryAllAsync(expiresIn: TimeSpan.FromHours(1)));
        Restart(Office);

        Assert.Equal(retried + 1, List(new QueueQuery { State = QueueState.Waiting }).Count);
        Assert.True(Send(15).IsDuplicate);
        Cancel(sent[19]);
        Pass(30);
        List<int> handled = Serve(Edge);
        Pass(120);

        Assert.Equal(Enumerable.Range(-1, 20), handled);
        Assert.Equal(QueueState.Cancelled, Describe(sent[19]).State);

        EnqueuedMessage Send(int number) =>
            Enqueue(number, seconds: 30, to: isForAll ? To.All : To.Name("edge"), options: new CallOptions { DeduplicationKey = $"{number}" });
    }

    [Fact]
    public void Spilled_parts_whose_fan_out_is_lost_do_not_stop_the_others()
    {
        Edge.Leave();
        EnqueueMany(10);
        World.Run(() => Office.Mesh.EnqueueAllAsync(To.Tag("role", "edge"), "work", -1, TimeSpan.FromHours(1)));
        Enqueue(10);
        Office.Crash();
        (VirtualDisk disk, Protocol.NetworkName home) = (Office.State!.Disk, Protocol.NetworkName.Parse("fleet"));
        disk.WriteQueue(home, [disk.ReadQueue(home).Single(row => row.Head![0] == (int)RowKind.FanOut) with { Head = null }], mayUseReserve: true);
        Carrier.Leave();

        Array.ForEach([Office, Edge], peer => peer.Start());
        List<int> handled = Serve(Edge);
        Pass(120);

        Assert.Equal(Enumerable.Range(0, 11), handled);
        Assert.Single(List(new() { State = QueueState.Rejected }));
    }

    [Fact]
    public void Restored_addressee_gets_the_backlog_again_in_order()
    {
        Action restore = Edge.BackUp();
        EnqueueMany(Backlog);
        Pass(30);
        Edge.Crash();
        restore();
        Edge.Start();
        Enqueue(Backlog);

        List<int> handled = Serve(Edge);
        Pass(120);

        Assert.Equal(Enumerable.Range(0, Backlog + 1), handled);
    }

    [Fact]
    public void Backlog_survives_a_switch_of_network()
    {
        EnqueuedMessage last = EnqueueMany(20, To.Any)[^1];
        Switch("other");
        Fails(MeshErrors.NetworkChanged, () => Describe(last));
        Assert.Equal(new("fleet", 20), Assert.Single(Office.Mesh.GetStatus().WaitingInOtherNetworks));

        Switch("fleet");
        List<int> handled = Serve(Edge);
        Pass(60);

        Assert.Equal(Enumerable.Range(0, 20), handled.Order());
    }

    private IReadOnlyList<QueuedMessage> List(QueueQuery query) => World.Run(() => Office.Mesh.Queue.ListAsync(query));

    private EnqueuedMessage[] EnqueueMany(int count, To? to = null) => World.Run(() => Task.WhenAll(
        Enumerable.Range(0, count).Select(value => Office.Mesh.EnqueueAsync(to ?? To.Name("edge"), "work", value, TimeSpan.FromDays(1)))));
}
