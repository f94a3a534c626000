using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>What users can observe of the segments, the shared queues and the prefetch of work and events.</summary>
[Trait("Tier", "Commit")]
public sealed class WorkLogTests : EventSpec
{
    [Fact]
    public void Backlog_of_lone_jobs_shares_its_rows_and_is_erased_within_a_second()
    {
        EnqueuedMessage[] jobs = [.. Enumerable.Range(0, 200).Select(value => Enqueue(value, to: To.Any))];
        Assert.Equal(4, Bodies(Office));

        Restart(Office);
        List<int> handled = Serve(Edge);
        Array.ForEach(jobs, AwaitReceipt);
        Pass(1);

        Assert.Equal(Enumerable.Range(0, 200), handled.Order());
        Assert.Equal(0, Bodies(Office));
    }

    [Fact]
    public void Lone_job_reaches_an_idle_worker_as_soon_as_a_request_does()
    {
        Serve(Edge);
        Pass(10);
        AwaitReceipt(Enqueue(0, to: To.Any));
        Pass(10);

        double request = SecondsOf(() => Ask(Office, To.Name("edge")));
        double job = SecondsOf(() => AwaitReceipt(Enqueue(1, to: To.Any)));

        Assert.InRange(job, 0, request + 0.05);
    }

    [Fact]
    public void Thousands_of_topics_without_a_worker_do_not_hold_back_one_that_has_a_worker()
    {
        AddJobs(10_000, value => $"orders.{value}");
        List<int> invoices = Serve(Edge, "invoices.*");

        AwaitReceipt(Enqueue(7, "invoices.7", to: To.Any));
        Assert.Equal([7], invoices);

        List<int> orders = Serve(Carrier, "orders.*");
        World.WaitUntil(() => orders.Count == 10_000);
        Assert.Equal(Enumerable.Range(0, 10_000), orders.Order());
    }

    [Fact]
    public void Worker_that_turns_slow_hands_back_what_it_has_prefetched()
    {
        const int Count = 3000, FirstSlow = 1000;
        List<int> handled = [];
        Edge.Mesh.Handle<int, int>("work", async (value, cancel) =>
        {
            if (handled.Count >= FirstSlow)
                await Delay(3000, cancel);
            handled.Add(value);
            return 0;
        }, new ReceiveOptions { MaxConcurrency = 4 });
        Pass(10);
        AddJobs(Count, _ => "work");
        World.WaitUntil(() => handled.Count >= FirstSlow);

        List<int> attempts = [];
        Carrier.Mesh.Handle<int, int>("work", (value, message, _) =>
        {
            attempts.Add(message.Attempt);
            handled.Add(value);
            return Task.FromResult(0);
        });
        Pass(30);

        Assert.Equal(Count - 4, handled.Distinct().Count());
        Assert.Equal(Count - 4, handled.Count);
        Assert.All(attempts, attempt => Assert.Equal(1, attempt));
    }

    [Fact]
    public void Job_that_cannot_be_prefetched_gets_a_slot_during_a_burst_on_another_topic()
    {
        List<int> handled = Serve(Edge, "work.*", seconds: 0.001, new ReceiveOptions { MaxConcurrency = 4 });
        Pass(10);
        AddJobs(5000, _ => "work.burst");
        World.WaitUntil(() => handled.Count >= 500);

        AwaitReceipt(Enqueue(-1, "work.once", to: To.Any, options: new CallOptions { MaxAttempts = 1 }));

        Assert.InRange(handled.IndexOf(-1), 500, 4000);
    }

    [Fact]
    public void Topic_that_only_a_summary_of_the_handlers_covers_does_not_hold_back_the_others()
    {
        List<int>[] handled = [.. Enumerable.Range(0, 200).Select(number => Serve(Edge, $"tasks.with-a-long-name-{number}"))];
        Pass(10);
        AddJobs(100, value => $"nobody.{value}");
        AddJobs(100, _ => "tasks.misspelt");

        EnqueuedMessage job = Enqueue(7, "tasks.with-a-long-name-7", to: To.Any);
        Pass(30);

        Assert.Equal(QueueState.Handled, Describe(job).State);
        Assert.Equal([7], handled[7]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Messages_of_a_busy_sender_have_the_time_of_their_call(bool isWork)
    {
        List<DateTimeOffset?> times = [];
        Edge.Mesh.HandleBatch<int>("work", (batch, _) =>
        {
            times.AddRange(batch.Select(message => message.CreatedAt));
            return Task.CompletedTask;
        });
        Pass(10);
        DateTimeOffset start = World.Time.GetUtcNow();

        AddJobs(5000, _ => "work", isWork ? To.Any : To.Name("edge"));
        DateTimeOffset end = World.Time.GetUtcNow();
        World.WaitUntil(() => times.Count == 5000);

        Assert.All(times, time => Assert.InRange(time!.Value, start.AddMilliseconds(-1), end.AddMilliseconds(50)));
    }

    [Fact]
    public void Subscriber_that_has_registered_gets_open_events_while_another_is_still_registering()
    {
        AddReplica("billing");
        TestPeer late = Add("late");
        Pass(15);
        Listen(late, "shipping");
        AwaitSubscribed(late);
        for (var number = 0; number < 20; number++)
        {
            Listen(Add($"newcomer-{number}"), $"newcomer-{number}", "other");
            Raise(number);
            Pass(0.5);
        }

        Pass(1);

        AssertEachOnce("shipping", [.. Enumerable.Range(0, 20)]);
    }

    [Fact]
    public void Part_that_a_batch_has_revived_is_not_overtaken_by_a_later_event()
    {
        // Concurrent handlers would start in any order.
        TestPeer shipping = Add("shipping").OnStart(peer => Listen(peer, "shipping", maxConcurrency: 1));
        AwaitSubscribed(shipping);
        Stop(shipping);
        CallOptions keyed = new() { DeduplicationKey = "order-1" };
        EnqueuedMessage expired = Enqueue(1, Paid, seconds: 60, To.Subscribers, keyed);
        Fails(MeshErrors.Expired, () => AwaitReceipt(expired));

        MeshPubSub.Enqueue repeated = new(To.Subscribers, Paid, 1, TimeSpan.FromDays(1), keyed);
        World.Run(() => Office.Mesh.EnqueueBatchAsync([repeated, repeated with { Message = 2, Options = null }]));
        EnqueuedMessage later = Raise(3);
        shipping.Start();
        AwaitReceipt(later);
        Pass(1);

        Assert.Equal([1, 3], ValuesOf("shipping").Where(value => value != 2));
    }

    private void AddJobs(int count, Func<int, string> topicOf, To? to = null)
    {
        foreach (int[] values in Enumerable.Range(0, count).Chunk(500))
        {
            World.Run(() => Office.Mesh.EnqueueBatchAsync(
                values.Select(value => new MeshPubSub.Enqueue(to ?? To.Any, topicOf(value), value, TimeSpan.FromDays(1)))));
        }
    }
}
