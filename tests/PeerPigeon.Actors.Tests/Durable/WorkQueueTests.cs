using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

[Trait("Tier", "Commit")]
public sealed class WorkQueueTests : DurableSpec
{
    private static readonly ReceiveOptions OneAtATime = new() { MaxConcurrency = 1 };

    [Fact]
    public void Work_waits_for_workers_and_runs_on_them_in_parallel()
    {
        EnqueuedMessage[] sent = [.. Enumerable.Range(0, 12).Select(i => Enqueue(i, to: To.Any))];
        Restart(Office);
        List<TopicMessage<int>> listener = Subscribe<int>(Carrier, "work");
        TestPeer diskless = Add("diskless");
        Pass(30);
        List<int> first = Serve(Edge, seconds: 10, options: OneAtATime), second = Serve(diskless, seconds: 10, options: new() { MaxConcurrency = 3 });
        Assert.InRange(SecondsOf(() => Array.ForEach(sent, AwaitReceipt)), 30, 34);
        Assert.Equal(Enumerable.Range(0, 12), first.Concat(second).Order());
        Assert.Equal((3, 0, 0), (first.Count, listener.Count, World.Peers.Where(peer => peer != diskless).Sum(Bodies)));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Long_job_stays_with_a_worker_that_answers(bool senderRestarts)
    {
        List<int> first = Serve(Edge, seconds: 720, options: OneAtATime), second = Serve(Carrier, seconds: 720, options: OneAtATime);
        EnqueuedMessage sent = Enqueue(1, to: To.Any);
        Pass(400);
        if (senderRestarts)
            Restart(Office);

        Pass(330);

        Assert.Equal([1], first.Concat(second));
        Assert.Equal((QueueState.Handled, 1), (Describe(sent).State, Describe(sent).Attempts));
    }

    [Fact]
    public void Outcome_of_work_leaves_both_disks_after_a_week_however_late_it_would_have_expired()
    {
        Serve(Edge);
        EnqueuedMessage sent = Enqueue(1, seconds: 365 * 86_400, to: To.Any);
        AwaitReceipt(sent);
        Pass(6 * 86_400);
        Assert.Equal(QueueState.Handled, Describe(sent).State);

        Pass(2 * 86_400);

        Assert.Equal((0, 0), (Office.State!.Disk.QueueRows, Edge.State!.Disk.QueueRows));
    }

    [Fact]
    public void Tag_selects_the_workers_and_a_subscription_group_can_work()
    {
        TestPeer printer = Add("printer");
        List<int> other = Serve(Edge);
        List<TopicMessage<int>> printed = Subscribe<int>(printer, "work", new() { Group = "printers" });
        EnqueuedMessage sent = Enqueue(1, to: To.Tag("role", "printer"));
        AwaitReceipt(sent);
        Assert.Equal((1, 0, printer.Id), (printed.Single().Attempt, other.Count, Describe(sent).Worker));
    }

    [Theory]
    [InlineData("is handled")]
    [InlineData("is cancelled")]
    [InlineData("loses its member")]
    public void Topic_that_no_selected_member_handles_is_reported_after_a_minute_until_it(string ending)
    {
        TestPeer printer = Add("printer");
        Serve(printer, "orders");
        EnqueuedMessage misspelt = Enqueue(1, "ordres", to: To.Tag("role", "printer"));
        Pass(50);
        Assert.Empty(WarningsOf(Office));

        Pass(30);
        Assert.StartsWith(
            "1 durable message on 'ordres' is blocked: no online member with tag role=printer handles the topic",
            Assert.Single(WarningsOf(Office)), StringComparison.Ordinal);

        if (ending == "is handled")
            Serve(printer, "ordres");
        else if (ending == "is cancelled")
            Cancel(misspelt);
        else
            printer.Leave();
        Pass(10);
        Assert.Empty(WarningsOf(Office));
    }

    [Fact]
    public void Work_that_waits_for_an_absent_worker_is_not_reported()
    {
        Enqueue(1, to: To.Any);
        Enqueue(2, to: To.Tag("role", "printer"));

        Pass(300);

        Assert.Empty(WarningsOf(Office));
    }

    [Theory]
    [InlineData("throws")]
    [InlineData("crashes")]
    [InlineData("hangs")]
    public void Another_worker_takes_over(string fault)
    {
        var runs = 0;
        Edge.Mesh.Handle<int, int>("work", (_, _) => ++runs > 0 && fault == "throws" ? throw new IOException() : new TaskCompletionSource<int>().Task);
        EnqueuedMessage sent = Enqueue(1, to: To.Any, options: new() { WorkTimeout = TimeSpan.FromSeconds(fault == "hangs" ? 20 : 3000) });
        World.WaitUntil(() => runs > 0);
        List<int> second = Serve(Carrier);
        if (fault == "crashes")
            Edge.Crash();
        AwaitReceipt(sent);
        Assert.Equal((1, 2), (second.Count, Describe(sent).Attempts));
    }

    [Fact]
    public void Topics_are_served_round_robin_at_a_busy_worker()
    {
        List<TopicMessage<int>> received = Subscribe<int>(Edge, "jobs.*", new() { Group = "jobs" }, secondsEach: 1);
        Pass(35);
        EnqueuedMessage[] sent = [.. Enumerable.Range(0, 30).Select(i => Enqueue(i, i < 20 ? "jobs.bulk" : $"jobs.{i}", to: To.Any))];
        Array.ForEach(sent, AwaitReceipt);
        Assert.Equal((30, "jobs.bulk"), (received.Count, received[^1].Topic));
    }

    [Fact]
    public void Many_workers_behind_one_slow_line_get_each_job_once()
    {
        List<TopicMessage<string>>[] received =
            [.. Enumerable.Range(0, 12).Select(i => Subscribe<string>(Add($"worker-{i}"), "work", new() { Group = "all" }))];
        Pass(30);
        World.Links.LimitBandwidth(Office.Id, 16_000, 128_000);
        EnqueuedMessage[] sent = [.. Enumerable.Range(0, 12).Select(_ => Enqueue(new string('x', 30_000), to: To.Any))];
        Array.ForEach(sent, AwaitReceipt);
        Assert.Equal(Enumerable.Repeat(1, 12), received.SelectMany(all => all).Select(one => one.Attempt));
    }

    [Fact]
    public void Work_that_waits_for_a_busy_worker_uses_up_no_attempt()
    {
        List<int> started = ServeIgnoringToken(Edge, seconds: 100, options: OneAtATime);
        CallOptions once = new() { MaxAttempts = 1, WorkTimeout = TimeSpan.FromSeconds(20) };
        EnqueuedMessage[] sent = [Enqueue(1, to: To.Any, options: once), Enqueue(2, to: To.Any, options: once)];
        Pass(90);
        Assert.Equal([QueueState.Dead, QueueState.Waiting], sent.Select(one => Describe(one).State));
        Pass(150);
        Assert.Equal([1, 2], started);
        Array.ForEach(sent, AwaitReceipt);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Restart_of_the_sender_repeats_no_running_work(bool isGraceful)
    {
        List<int> first = Serve(Edge, seconds: 60), second = Serve(Carrier, seconds: 60);
        Pass(2);
        EnqueuedMessage[] sent = [.. Enumerable.Range(0, 6).Select(i => Enqueue(i, to: To.Any, options: new() { MaxAttempts = 1 }))];
        Pass(5);
        (isGraceful ? (Action)Office.Leave : () => Office.Crash())();
        Office.Start();
        Array.ForEach(sent, AwaitReceipt);
        Assert.Equal(Enumerable.Range(0, 6), first.Concat(second).Order());
    }

    [Fact]
    public void Work_that_finishes_while_the_sender_is_away_is_not_repeated()
    {
        List<int> first = Serve(Edge, seconds: 10);
        EnqueuedMessage sent = Enqueue(1, to: To.Any);
        World.WaitUntil(() => first.Count > 0);
        Office.Crash();
        List<int> second = Serve(Carrier);
        Pass(60);
        Edge.Crash();
        Office.Start();
        AwaitReceipt(sent);
        Assert.Empty(second);
    }

    [Fact]
    public void Failing_work_becomes_a_dead_letter_and_blocks_no_other_work()
    {
        Edge.Mesh.Handle<int, int>("work", (value, _) => value == 1 ? throw new IOException("down") : Task.FromResult(0), OneAtATime);
        EnqueuedMessage poison = Enqueue(1, to: To.Any, options: new() { MaxAttempts = 3 });
        AwaitReceipt(Enqueue(2, to: To.Any));
        Assert.Equal(QueueState.Waiting, Describe(poison).State);
        Fails(MeshErrors.Dead, () => AwaitReceipt(poison));
        Assert.Equal((3, "System.IO.IOException: down"), (Describe(poison).Attempts, Describe(poison).Reason));
    }

    [Fact]
    public void Worker_that_takes_no_durable_messages_uses_up_no_attempts_and_the_sender_can_work_itself()
    {
        Serve(Edge, options: new() { AcceptDurable = false });
        EnqueuedMessage sent = Enqueue(1, to: To.Any, options: new() { MaxAttempts = 1 });
        Pass(600);
        List<int> own = Serve(Office);
        AwaitReceipt(sent);
        Assert.Equal([1], own);
    }
}
