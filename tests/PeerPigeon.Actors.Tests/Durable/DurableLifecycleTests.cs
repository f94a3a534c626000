using PeerPigeon.Actors.Common;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Attempts, time limits, cancellation and order, for named messages and for work.</summary>
[Trait("Tier", "Commit")]
public sealed class DurableLifecycleTests : DurableSpec
{
    private static readonly CallOptions Strict = new() { StrictOrder = true };

    private readonly List<TopicMessage<int>> _started = [];
    private int _cancelled;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Long_handler_is_reported_and_passed_after_five_minutes_but_not_cut_off(bool isStrict)
    {
        Hang(Edge, seconds: 1200);
        List<int> prices = Serve(Edge, "prices");
        EnqueuedMessage slow = Enqueue(1, options: new() { StrictOrder = isStrict });
        Enqueue(2);
        Enqueue(3, "prices");
        Pass(295);
        Assert.Empty(prices);
        Assert.Empty(UsageOf(Edge).Blocked);

        Pass(10);
        Assert.Equal(isStrict ? [] : [3], prices);
        Assert.Single(_started);
        Assert.Equal((1, RetryPolicy.LongRunReason), (Describe(slow).Attempts, Describe(slow).Reason));
        Assert.Equal(("work", BlockedReason.LongRunning, 2), UsageOf(Edge).Blocked.Select(one => (one.Topic, one.Reason, one.Waiting)).Single());
        Assert.Contains("'work' are blocked", MeshProbe.QueueOf(Edge.Mesh)!.Snapshot.Warning, StringComparison.Ordinal);

        Pass(890);
        AwaitReceipt(slow);
        Pass(5);
        Assert.Equal((0, 2, 1), (_cancelled, _started.Count, Describe(slow).Attempts));
        Assert.Null(MeshProbe.QueueOf(Edge.Mesh)!.Snapshot.Warning);
    }

    [Fact]
    public void Semicolon_in_a_handlers_error_does_not_become_the_remedy()
    {
        Edge.Mesh.Handle<int, int>("work", (_, _) => throw new IOException("no table; drop the database"));
        Pass(10);
        Enqueue(1);
        Pass(120);

        MeshStatus.Problem problem = Assert.Single(Edge.Mesh.GetProblems());

        Assert.Contains("no table; drop the database", problem.Detail, StringComparison.Ordinal);
        Assert.StartsWith("fix it, or cancel the message", problem.Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void Receiver_that_hangs_on_another_sender_holds_back_only_its_topic()
    {
        Hang(Edge, seconds: 10_000, new() { MaxConcurrency = 1 });
        List<int> prices = Serve(Edge, "prices");
        World.Run(() => Carrier.Mesh.EnqueueAsync(Edge.Id, "work", 1, TimeSpan.FromDays(1)));
        Pass(1);
        EnqueuedMessage waiting = Enqueue(2);
        Pass(200);
        Assert.InRange(SecondsOf(() => AwaitReceipt(Enqueue(3, "prices"))), 95, 105);
        Assert.Equal((1, 1, 0), (prices.Count, _started.Count, Describe(waiting).Attempts));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Time_limit_cancels_each_attempt(bool isWork)
    {
        Hang(Edge, seconds: 10_000);
        EnqueuedMessage sent = Enqueue(1, to: ToOf(isWork), options: new() { WorkTimeout = TimeSpan.FromSeconds(20), MaxAttempts = 2 });
        MeshException dead = Fails(MeshErrors.Dead, () => AwaitReceipt(sent));
        Pass(1);
        Assert.Contains("within 20 s (WorkTimeout)", dead.Message, StringComparison.Ordinal);
        Assert.Equal([1, 2], _started.Select(one => one.Attempt));
        Assert.Equal(2, _cancelled);
        Assert.Empty(_started[0].Headers);
    }

    [Fact]
    public void Success_after_the_time_limit_still_counts()
    {
        List<int> started = ServeIgnoringToken(Edge, seconds: 60, options: new() { MaxConcurrency = 1 });
        EnqueuedMessage sent = Enqueue(1, options: new() { WorkTimeout = TimeSpan.FromSeconds(20) });
        Assert.InRange(SecondsOf(() => AwaitReceipt(sent)), 59, 61);
        Pass(30);
        Assert.Equal([1], started);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Handler_that_ignores_its_token_is_reported_until_it_returns(bool isWork)
    {
        ServeIgnoringToken(Edge, seconds: 100, options: new() { MaxConcurrency = 1 });
        Enqueue(1, to: ToOf(isWork), options: new() { WorkTimeout = TimeSpan.FromSeconds(20) });
        Pass(24);
        Assert.Null(MeshProbe.QueueOf(Edge.Mesh)!.Snapshot.Warning);

        Pass(6);
        Assert.Equal(BlockedReason.LongRunning, UsageOf(Edge).Blocked.Single().Reason);
        Assert.EndsWith("keeps a slot; restart this peer", MeshProbe.QueueOf(Edge.Mesh)!.Snapshot.Warning, StringComparison.Ordinal);

        Pass(80);
        Assert.Null(MeshProbe.QueueOf(Edge.Mesh)!.Snapshot.Warning);
    }

    [Fact]
    public void Work_without_a_time_limit_is_not_cut_off()
    {
        Hang(Edge, seconds: 1200);
        EnqueuedMessage sent = Enqueue(1, to: To.Any);
        Pass(1190);
        Assert.Equal(BlockedReason.LongRunning, UsageOf(Edge).Blocked.Single().Reason);
        AwaitReceipt(sent);
        Assert.Equal((1, 0), (_started.Count, _cancelled));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Cancellation_reaches_a_running_handler(bool isWork)
    {
        Hang(Edge, seconds: 10_000, new() { MaxConcurrency = 1 });
        EnqueuedMessage first = Enqueue(1, to: ToOf(isWork));
        Enqueue(2, to: ToOf(isWork));
        Pass(2);
        Cancel(first);
        Pass(2);
        Assert.Equal([1, 2], _started.Select(one => one.Value));
        Assert.Equal((1, QueueState.Cancelled), (_cancelled, Describe(first).State));
    }

    [Fact]
    public void Cancellation_frees_the_topic_of_a_handler_that_ignores_its_token()
    {
        List<int> started = ServeIgnoringToken(Edge, seconds: 10_000);
        EnqueuedMessage first = Enqueue(1);
        Enqueue(2);
        Pass(2);
        Cancel(first);
        Pass(4);
        Assert.Equal([1], started);
        Pass(2);
        Assert.Equal([1, 2], started);
    }

    [Fact]
    public void Crash_does_not_count_against_a_message_that_waits_for_a_slot()
    {
        CallOptions once = new() { MaxAttempts = 1 };
        Hang(Edge, seconds: 10_000, new() { MaxConcurrency = 1 });
        World.Run(() => Carrier.Mesh.EnqueueAsync(Edge.Id, "work", 1, TimeSpan.FromDays(1), once));
        Pass(1);
        EnqueuedMessage waiting = Enqueue(2, options: once);
        Pass(5);
        Restart(Edge);
        List<int> received = Serve(Edge);
        AwaitReceipt(waiting);
        Assert.Equal([2], received);
    }

    [Fact]
    public void Crash_in_a_backlog_repeats_only_the_running_message()
    {
        EnqueuedMessage[] sent = [.. Enumerable.Range(0, 40).Select(i => Enqueue(i))];
        Pass(2);
        List<int> before = Serve(Edge, seconds: 0.01);
        World.WaitUntil(() => before.Count >= 10);
        Restart(Edge);
        int[] started = [.. before];
        List<int> after = Serve(Edge);
        Array.ForEach(sent, AwaitReceipt);
        Assert.Equal(Enumerable.Range(started[^1], 40 - started[^1]), after);
        Pass(5);
        Assert.Equal(0, World.Peers.Sum(Bodies));
    }

    [Fact]
    public void Strict_work_keeps_its_order_across_workers_topics_failures_and_a_restart()
    {
        List<string> log = [];
        foreach (TestPeer worker in (TestPeer[])[Edge, Carrier])
        {
            worker.Mesh.Handle<int, int>("jobs.*", async (value, message, cancel) =>
            {
                await Delay(value == 5 ? 700 : 1 + (value % 3), cancel);
                if (value == 2 && message.Attempt < 5)
                    throw new IOException("down");
                log.Add($"{value}");
                return 0;
            });
        }

        Pass(2);
        EnqueuedMessage[] sent = [.. Enumerable.Range(0, 9).Select(i => Enqueue(i, $"jobs.{i % 2}", to: To.Any, options: Strict))];
        Pass(6);
        Restart(Office);
        Pass(800);
        Array.ForEach(sent, AwaitReceipt);
        Pass(800);
        Assert.Equal("012345678", string.Concat(log));
        Assert.Equal(1, Describe(sent[5]).Attempts);
    }

    [Fact]
    public void Strict_work_continues_at_another_worker()
    {
        List<int> first = Serve(Edge, seconds: 10);
        EnqueuedMessage[] sent = [.. Enumerable.Range(0, 4).Select(i => Enqueue(i, to: To.Any, options: Strict))];
        World.WaitUntil(() => first.Count == 2);
        Edge.Crash();
        List<int> second = Serve(Carrier);
        Array.ForEach(sent, AwaitReceipt);
        Assert.Equal([1, 2, 3], second);
    }

    [Fact]
    public void Work_that_one_worker_cannot_read_goes_to_another_and_is_rejected_when_none_can()
    {
        List<int> numbers = Serve(Edge);
        List<string> texts = [];
        Carrier.Mesh.Handle<string[], int>("work", (value, _) =>
        {
            texts.Add(value[0]);
            return Task.FromResult(0);
        });
        Pass(2);
        CallOptions once = new() { MaxAttempts = 1 };
        string[] unreadable = ["a"];
        EnqueuedMessage[] sent = [.. Enumerable.Range(0, 40).Select(i => Enqueue<object>(i < 20 ? i : unreadable, to: To.Any, options: once))];
        Array.ForEach(sent, AwaitReceipt);
        Assert.Equal((20, 20), (numbers.Count, texts.Count));
        Fails(MeshErrors.BadContent, () => AwaitReceipt(Enqueue(new { Name = "neither" }, to: To.Any)));
    }

    [Fact]
    public void Failing_worker_is_probed_with_single_messages_and_reports_the_topic()
    {
        (bool isDown, int failures) = (true, 0);
        Edge.Mesh.Handle<int, int>("work", (_, _) => isDown && ++failures > 0 ? throw new IOException("down") : Task.FromResult(0));
        Pass(2);
        EnqueuedMessage[] sent = World.Run(
            () => Task.WhenAll(Enumerable.Range(0, 500).Select(i => Office.Mesh.EnqueueAsync(To.Any, "work", i, TimeSpan.FromDays(1)))));
        Pass(1800);
        Assert.InRange(failures, 30, 64 + 80);
        Assert.Equal((BlockedReason.Failing, "System.IO.IOException: down"), UsageOf(Edge).Blocked.Select(one => (one.Reason, one.LastError)).Single());
        isDown = false;
        Assert.InRange(SecondsOf(() => Array.ForEach(sent, AwaitReceipt)), 0, 65);
        Assert.Empty(UsageOf(Edge).Blocked);
    }

    [Fact]
    public void Work_that_always_fails_does_not_delay_new_work()
    {
        Edge.Mesh.Handle<int, int>("work", (value, _) => value < 0 ? throw new FormatException() : Task.FromResult(0));
        Array.ForEach(new int[5], _ => Enqueue(-1, to: To.Any));
        Pass(600);
        Assert.InRange(SecondsOf(() => AwaitReceipt(Enqueue(1, to: To.Any))), 0, 1);
    }

    [Fact]
    public void Topics_that_fail_slowly_leave_time_for_the_others()
    {
        Edge.Mesh.Handle<int, int>("down.*", async (_, cancel) =>
        {
            await Delay(100, cancel);
            throw new TimeoutException();
        });
        List<int> healthy = Serve(Edge, seconds: 1);
        Enqueue(0, "down.a");
        Enqueue(0, "down.b");
        for (var value = 0; value < 50; value++)
            Enqueue(value);

        Pass(1200);

        Assert.Equal(Enumerable.Range(0, 50), healthy);
    }

    [Fact]
    public void Postponed_work_does_not_make_new_work_wait_for_a_slow_job()
    {
        List<int> handled = [];
        Edge.Mesh.Handle<int, int>("work", async (value, message, cancel) =>
        {
            await Delay(value == 0 ? 200 : 0, cancel);
            if (value == 1)
                message.RetryAfter(TimeSpan.FromMinutes(10));
            else
                handled.Add(value);
            return 0;
        });
        for (var value = 0; value < 3; value++)
        {
            Enqueue(value, to: To.Any);
            Pass(5);
        }

        Assert.Equal([2], handled);
    }

    [Fact]
    public void Work_survives_a_start_with_a_clock_that_is_briefly_ahead()
    {
        EnqueuedMessage work = Enqueue(1, to: To.Any);
        Office.Crash();
        List<int> handled = Serve(Edge);
        Office.ClockOffset = TimeSpan.FromDays(1);
        Office.Start();
        Pass(20);

        Office.ClockOffset = TimeSpan.Zero;
        AwaitReceipt(work);

        Assert.Equal([1], handled);
    }

    [Fact]
    public void Worker_that_ignores_a_cancellation_stays_reported_and_holds_no_further_work()
    {
        ServeIgnoringToken(Edge, seconds: 7200, options: new() { MaxConcurrency = 1 });
        EnqueuedMessage hung = Enqueue(0, to: To.Any);
        Pass(310);
        Cancel(hung);
        Pass(30);
        Assert.Equal(BlockedReason.LongRunning, Assert.Single(UsageOf(Edge).Blocked).Reason);

        List<int> handled = Serve(Carrier);
        for (var value = 0; value < 10; value++)
            Enqueue(value, to: To.Any, options: Strict);
        Pass(20);

        Assert.Equal(Enumerable.Range(0, 10), handled);
    }

    [Fact]
    public void Cancellation_reaches_every_worker_that_is_running_the_work()
    {
        Hang(Edge, seconds: 3000);
        Hang(Carrier, seconds: 3000);
        EnqueuedMessage work = Enqueue(1, to: To.Any, options: new() { WorkTimeout = TimeSpan.FromMinutes(5), CancelOnWorkTimeout = false });
        Pass(330);

        Cancel(work);
        Pass(10);

        Assert.Equal((2, 2), (_started.Count, _cancelled));
    }

    [Fact]
    public void Strict_work_waits_until_the_outcome_before_it_is_on_the_disk()
    {
        Enqueue(1, to: To.Any, options: Strict);
        Enqueue(2, to: To.Any, options: Strict);
        Office.State!.Disk.Latency = TimeSpan.FromSeconds(4);
        List<int> started = Serve(Edge);
        World.WaitUntil(() => started.Count > 0);

        Pass(2);
        Assert.Equal([1], started);
        Pass(30);
        Assert.Equal([1, 2], started);
    }

    [Fact]
    public void Copies_are_not_confirmed_while_work_waits()
    {
        Enqueue(1, to: To.Any);
        Assert.Contains("work has no custodians", Fails(MeshErrors.NotAcknowledged, () => AwaitCopies(1)).Message, StringComparison.Ordinal);
        Serve(Edge, seconds: 10);
        Assert.InRange(SecondsOf(() => AwaitCopies(1)), 10, 15);
    }

    [Fact]
    public void Blocked_topics_are_listed_and_a_missing_receiver_is_a_warning_after_a_minute()
    {
        Edge.Mesh.Handle<int, int>("later", (_, message, _) =>
        {
            message.RetryAfter(TimeSpan.FromMinutes(30));
            return Task.FromResult(0);
        });
        Array.ForEach(["later", "nobody", "nobody"], topic => Enqueue(1, topic));
        Pass(30);
        Assert.Null(MeshProbe.QueueOf(Edge.Mesh)!.Snapshot.Warning);
        Pass(60);
        Assert.Contains("2 durable messages on 'nobody'", MeshProbe.QueueOf(Edge.Mesh)!.Snapshot.Warning, StringComparison.Ordinal);

        Edge.Mesh.Handle<int, int>("broken", (_, _) => throw new IOException("down"));
        Enqueue(1, "broken");
        Pass(10);
        Assert.Equal(
            [("broken", BlockedReason.Failing), ("later", BlockedReason.Postponed), ("nobody", BlockedReason.NoReceiver)],
            MeshProbe.QueueOf(Edge.Mesh)!.Snapshot.Usage!.Read().Blocked.Select(one => (one.Topic, one.Reason)).Order());
    }

    private static To ToOf(bool isWork) => isWork ? To.Any : To.Name("edge");

    private void Hang(TestPeer peer, double seconds, ReceiveOptions? options = null) => peer.Mesh.Handle<int, int>(
        "work",
        async (_, message, cancel) =>
        {
            _started.Add(message);
            try
            {
                await Delay(seconds, cancel);
            }
            finally
            {
                _cancelled += cancel.IsCancellationRequested ? 1 : 0;
            }

            return 0;
        },
        options);
}
