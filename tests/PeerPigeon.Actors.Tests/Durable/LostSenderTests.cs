namespace PeerPigeon.Actors.Tests;

/// <summary>A mistake at the addressee does not destroy a message whose sender no longer has it.</summary>
[Trait("Tier", "Commit")]
public sealed class LostSenderTests : DurableSpec
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Unreadable_messages_are_kept_and_reported_until_a_rollback(bool isSenderRestored)
    {
        Action restore = Office.BackUp();
        EnqueueAndCrash();
        if (isSenderRestored)
        {
            restore();
            Office.Start();
        }

        Edge.Mesh.Handle<int[], int>("work", (_, _) => Task.FromResult(0));
        Pass(120);
        BlockedTopic blocked = Assert.Single(UsageOf(Edge).Blocked);
        Assert.Equal((BlockedReason.Failing, 3), (blocked.Reason, blocked.Waiting));

        Restart(Edge);
        List<int> handled = Serve(Edge);
        Pass(120);

        Assert.Equal([0, 1, 2], handled);
        Assert.Equal(0, World.Peers.Where(peer => peer.IsRunning).Sum(Bodies));
    }

    [Fact]
    public void Unreadable_messages_are_rejected_when_their_sender_returns_with_them()
    {
        EnqueuedMessage[] sent = EnqueueAndCrash();
        Edge.Mesh.Handle<int[], int>("work", (_, _) => Task.FromResult(0));
        Pass(120);

        Office.Start();

        Assert.All(sent, message => Fails(MeshErrors.BadContent, () => AwaitReceipt(message)));
        Pass(10);
        Assert.Equal((3, 0), (Bodies(Office), Bodies(Edge)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Start_with_a_clock_that_is_briefly_ahead_destroys_nothing(bool restartsAgain)
    {
        EnqueueAndCrash();
        Carrier.Leave();
        Edge.ClockOffset = TimeSpan.FromDays(30);
        Restart(Edge);
        Pass(120);

        Edge.ClockOffset = TimeSpan.Zero;
        if (restartsAgain)
            Restart(Edge);
        List<int> handled = Serve(Edge);
        Pass(120);

        Assert.Equal([0, 1, 2], handled);
    }

    [Fact]
    public void Messages_that_expired_while_the_addressee_was_off_are_not_delivered_and_leave_its_disk_when_their_sender_confirms()
    {
        EnqueueAndCrash();
        Edge.Crash();
        Pass(4000);
        Edge.Start();
        List<int> handled = Serve(Edge);
        Pass(4000);
        Assert.Equal((0, 3), (handled.Count, Bodies(Edge)));

        Office.Start();
        Pass(300);

        Assert.Equal((0, 0, 3), (handled.Count, Bodies(Edge), Bodies(Office)));
    }

    [Theory]
    [InlineData(QueueState.Dead, false)]
    [InlineData(QueueState.Dead, true)]
    [InlineData(QueueState.Rejected, false)]
    [InlineData(QueueState.Expired, true)]
    public void Failed_messages_are_kept_and_reported_and_can_be_retried_or_purged(QueueState state, bool isSenderRestored)
    {
        Action restore = Office.BackUp();
        EnqueuedMessage[] sent = EnqueueAndCrash();
        if (isSenderRestored)
        {
            restore();
            Office.Start();
        }

        Edge.Mesh.Handle<int, int>("work", (_, message, _) =>
        {
            if (state == QueueState.Rejected)
                message.Reject("a bug");
            return state == QueueState.Rejected ? Task.FromResult(0) : throw new InvalidOperationException("a bug");
        }, new() { MaxAttempts = state == QueueState.Dead ? 2 : null });
        Pass(4000);
        Restart(Edge);
        List<int> handled = Serve(Edge);
        Pass(120);

        Assert.Contains("--incoming", ((PeerPigeonMesh)Edge.Mesh).View.Queue.Snapshot.Warning, StringComparison.Ordinal);
        IMeshQueue queue = Edge.Mesh.Queue;
        Assert.Equal(
            sent.Select(message => (message.MessageId, state, Office.Id)),
            World.Run(() => queue.ListAsync(new() { From = To.All })).Select(message => (message.MessageId, message.State, message.From!.Value)));
        Assert.Equal(1, World.Run(() => queue.GetContentAsync(sent[1].MessageId)).ValueAs<int>());
        Assert.Equal(0, World.Run(() => queue.RetryAllAsync()));
        World.Run(() => queue.PurgeAsync(sent[1].MessageId));
        Assert.Equal(2, World.Run(() => queue.RetryAllAsync(new() { From = Office.Id })));
        Pass(120);

        Assert.Equal([0, 2], handled);
        Assert.Equal((0, null), (Bodies(Edge), ((PeerPigeonMesh)Edge.Mesh).View.Queue.Snapshot.Warning));
    }

    [Fact]
    public void Messages_for_a_name_with_another_id_are_reported_and_follow_it_when_they_are_retried()
    {
        Edge.Leave();
        Enqueue(1, seconds: 10);
        Enqueue(2);
        List<int> handled = Serve(AddWithDisk("edge", mesh => mesh.StatePath = "successor"));
        Pass(300);
        Assert.Contains("now has another id", ((PeerPigeonMesh)Office.Mesh).View.Queue.Snapshot.Warning, StringComparison.Ordinal);
        Enqueue(3, options: new() { AcceptChangedId = true });
        Pass(5);
        Assert.Equal([3], handled);

        Assert.Equal(2, World.Run(() => Office.Mesh.Queue.RetryAllAsync(new() { To = To.Name("edge") })));
        Pass(5);

        Assert.Equal([1, 2, 3], handled.Order());
        Assert.Null(((PeerPigeonMesh)Office.Mesh).View.Queue.Snapshot.Warning);
    }

    [Fact]
    public void Retry_of_a_message_for_an_id_does_not_go_to_another_machine_with_its_name()
    {
        Edge.Leave();
        Enqueue(1, seconds: 10, to: Edge.Id);
        List<int> handled = Serve(AddWithDisk("edge", mesh => mesh.StatePath = "successor"));
        Pass(60);
        Enqueue(2, options: new() { AcceptChangedId = true });

        World.Run(() => Office.Mesh.Queue.RetryAllAsync());
        Pass(5);

        Assert.Equal([2], handled);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(3600)]
    public void Message_to_all_for_a_replaced_machine_is_reported_and_follows_its_name(int lifetime)
    {
        Serve(Carrier);
        Edge.Leave();
        Restart(Office);
        Pass(300);
        EnqueuedMessage sent = Enqueue(1, seconds: lifetime, to: To.All);
        List<int> handled = Serve(AddWithDisk("edge", mesh => mesh.StatePath = "successor"));
        Pass(300);
        Assert.NotNull(((PeerPigeonMesh)Office.Mesh).View.Queue.Snapshot.Warning);
        Enqueue(2, options: new() { AcceptChangedId = true });

        Assert.Equal(1, World.Run(() => Office.Mesh.Queue.RetryAllAsync(new() { To = To.Name("edge") })));
        AwaitReceipt(sent);

        Assert.Equal([1, 2], handled.Order());
    }

    [Fact]
    public void Message_for_an_id_does_not_hide_later_ones_for_a_replaced_name()
    {
        Edge.Leave();
        EnqueuedMessage byId = Enqueue(1, to: Edge.Id);
        Enqueue(2);
        List<int> handled = Serve(AddWithDisk("edge", mesh => mesh.StatePath = "successor"));
        Pass(300);
        Assert.Contains("now has another id", ((PeerPigeonMesh)Office.Mesh).View.Queue.Snapshot.Warning, StringComparison.Ordinal);
        Enqueue(3, options: new() { AcceptChangedId = true });

        World.Run(() => Office.Mesh.Queue.RetryAllAsync(new() { To = To.Name("edge") }));
        Pass(5);

        Assert.Equal([2, 3], handled.Order());
        Assert.Equal(QueueState.Dead, Describe(byId).State);
    }

    [Fact]
    public void Blocking_a_lost_sender_logs_each_erased_copy()
    {
        Listener log = ListenForWarnings();
        Enqueue(1);
        AwaitCopies(2);
        Office.Crash();
        Restart(Edge);
        Restart(Carrier);
        Pass(30);

        World.Run(() => Edge.Mesh.Storage.BlockOwnerAsync(Office.Id));
        World.Run(() => Carrier.Mesh.Storage.BlockOwnerAsync(Office.Id));
        Pass(5);

        Assert.Equal(2, log.Messages.Count(line => $"{line}".Contains("its copy here was erased", StringComparison.Ordinal)));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Custodian_logs_the_expiry_of_a_message_whose_sender_is_away_or_has_forgotten_it(bool isRestored)
    {
        Listener log = ListenForWarnings();
        World.System.EventStream.SetLogLevel(Akka.Event.LogLevel.InfoLevel);
        World.System.EventStream.Subscribe(log, typeof(Akka.Event.Info));
        Action restore = Office.BackUp();
        Edge.Leave();
        Enqueue(1, seconds: 600);
        AwaitCopies(1);
        Office.Crash();
        Restart(Carrier);      // an actor reads the log level when it starts
        if (isRestored)
        {
            restore();
            Office.Start();
        }

        Pass(7200);

        object entry = Assert.Single(log.Messages, line => $"{line}".Contains("its copy here has expired", StringComparison.Ordinal));
        Assert.Equal(!isRestored, entry is Akka.Event.Warning);
    }

    private Listener ListenForWarnings()
    {
        Listener log = new();
        World.System.EventStream.SetLogLevel(Akka.Event.LogLevel.WarningLevel);
        World.System.EventStream.Subscribe(log, typeof(Akka.Event.Warning));
        return log;
    }

    private EnqueuedMessage[] EnqueueAndCrash()
    {
        EnqueuedMessage[] sent = [.. Enumerable.Range(0, 3).Select(value => Enqueue(value))];
        AwaitCopies(1);
        Office.Crash();
        Pass(120);
        return sent;
    }
}
