namespace PeerPigeon.Actors.Tests;

/// <summary>A job that fails slowly, ends its worker or is postponed harms no other.</summary>
[Trait("Tier", "Commit")]
public sealed class BadJobTests : DurableSpec
{
    private const int Fatal = 40;

    private DateTimeOffset Now => World.Time.GetUtcNow();

    [Theory]
    [InlineData(8, "work.good", 2), InlineData(8, "work.bad", 2), InlineData(1, "work.good", 130)]
    public void Slow_failures_leave_room_for_first_attempts(int slots, string topicOfBadJobs, double longestWait)
    {
        Dictionary<int, DateTimeOffset> handled = [];
        List<int> failed = [];
        ServeSlowFailures("work.*", slots, handled, failed);
        for (int job = 1; job <= 3 * slots; job++)
            Enqueue(-job, topicOfBadJobs, seconds: 86_400, To.Any);
        Pass(300);

        Dictionary<int, DateTimeOffset> sent = [];
        failed.Clear();
        for (var job = 0; job < 300; job++)
        {
            sent[job] = Now;
            Enqueue(job, "work.good", to: To.Any);
            Pass(1);
        }

        Pass(longestWait);
        Assert.All(sent, job => Assert.InRange((handled[job.Key] - job.Value).TotalSeconds, 0, longestWait));
        Assert.InRange(failed.Count, 3, int.MaxValue);
    }

    [Fact]
    public void Retries_keep_their_share_under_a_backlog()
    {
        Dictionary<int, DateTimeOffset> handled = [];
        List<int> failed = [];
        ServeSlowFailures("work", slots: 4, handled, failed);
        Enqueue(-1, to: To.Any);
        EnqueueWork(3000);

        Pass(100);

        Assert.InRange(handled.Count, 1000, 2999);
        Assert.Equal(4, failed.Count);
    }

    [Theory]
    [InlineData(5, false), InlineData(2, false), InlineData(3, true), InlineData(2, true)]
    public void Only_the_job_that_ends_its_worker_becomes_a_dead_letter(int maxAttempts, bool inBatches)
    {
        EnqueuedMessage[] sent = EnqueueWork(100, new CallOptions { MaxAttempts = maxAttempts });

        (HashSet<int> done, int crashes) = RunWithFatalJob(inBatches, seconds: 600);

        Assert.Equal((99, maxAttempts), (done.Count, crashes));
        Assert.Equal([Fatal], Enumerable.Range(0, 100).Where(job => Describe(sent[job]).State != QueueState.Handled));
        Assert.Contains("the job may end its process", Describe(sent[Fatal]).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Fatal_job_without_a_limit_backs_off_and_is_named()
    {
        EnqueuedMessage[] sent = EnqueueWork(100);

        (HashSet<int> done, int crashes) = RunWithFatalJob(inBatches: false, seconds: 1800);

        Assert.Equal(99, done.Count);
        Assert.InRange(crashes, 3, 9);
        Assert.Contains(sent[Fatal].MessageId, Assert.Single(WarningsOf(Office)), StringComparison.Ordinal);
        Cancel(sent[Fatal]);
        Pass(5);
        Assert.Empty(WarningsOf(Office));
    }

    [Fact]
    public void Jobs_of_one_ordinary_crash_run_together_again()
    {
        List<int> first = ServeIgnoringToken(Edge, seconds: 1000);
        EnqueuedMessage[] sent = EnqueueWork(20);
        World.WaitUntil(() => first.Count == 20);

        Restart(Edge);
        ServeIgnoringToken(Edge, seconds: 100);

        Assert.InRange(SecondsOf(() => Array.ForEach(sent, AwaitReceipt)), 100, 160);
    }

    [Fact]
    public void Postponed_job_delays_no_other_of_its_batch_and_confirms_none_unseen()
    {
        EnqueuedMessage[] sent = EnqueueWork(200, new CallOptions { MaxAttempts = 2 });
        List<TopicMessage<int>> done = [];
        Edge.Mesh.HandleBatch<int>("work", (batch, _) =>
        {
            done.AddRange(batch.TakeWhile(job => job.Value % 50 != 25));
            batch.FirstOrDefault(job => job.Value % 50 == 25)?.RetryAfter(TimeSpan.FromMinutes(30));
            return Task.CompletedTask;
        });

        Pass(30);

        Assert.Equal(Enumerable.Range(0, 200).Where(job => job % 50 != 25), done.Select(job => job.Value).Order());
        Assert.All(done, job => Assert.Equal(1, job.Attempt));
        Assert.Equal(4, sent.Count(job => Describe(job).State == QueueState.Waiting));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Delay_between_attempts_grows_up_to_the_receivers_limit(bool isWork)
    {
        List<DateTimeOffset> runs = [];
        Edge.Mesh.Handle<int, int>("work", (_, _) =>
        {
            runs.Add(Now);
            throw new IOException("down");
        }, new ReceiveOptions { MaxRetryDelay = TimeSpan.FromMinutes(10) });
        Enqueue(1, seconds: 86_400, to: isWork ? To.Any : To.Name("edge"));

        Pass(3600);

        Assert.InRange((runs[^1] - runs[^2]).TotalSeconds, 600, 602);
    }

    [Fact]
    public void Addressee_lists_and_rejects_a_message_that_keeps_failing()
    {
        List<int> handled = [];
        Edge.Mesh.Handle<int, int>("work", (value, _) =>
        {
            handled.Add(value == 1 ? throw new IOException("down") : value);
            return Task.FromResult(0);
        });
        EnqueuedMessage bad = Enqueue(1);
        EnqueuedMessage good = Enqueue(2);
        Pass(30);
        Office.Leave();

        QueuedMessage listed = Assert.Single(World.Run(() => Edge.Mesh.Queue.ListAsync(new QueueQuery { From = To.All })));
        Assert.Equal((bad.MessageId, "System.IO.IOException: down"), (listed.MessageId, listed.Reason));
        Fails(MeshErrors.NotFound, () => World.Run(() => Edge.Mesh.Queue.RejectAsync(good.MessageId)));
        World.Run(() => Edge.Mesh.Queue.RejectAsync(bad.MessageId));
        Pass(5);
        Assert.Equal([2], handled);
        Assert.Equal(1, World.Run(() => Edge.Mesh.Queue.GetContentAsync(bad.MessageId)).ValueAs<int>());

        Office.Start();
        Fails(MeshErrors.Rejected, () => AwaitReceipt(bad));
        Assert.True(Describe(bad).HasContent);
    }

    private EnqueuedMessage[] EnqueueWork(int count, CallOptions? options = null) =>
    [
        .. Enumerable.Range(0, count).Chunk(500).SelectMany(jobs => World.Run(() =>
            Office.Mesh.EnqueueBatchAsync(jobs.Select(job => new MeshPubSub.Enqueue(To.Any, "work", job, TimeSpan.FromDays(1), options))))),
    ];

    // Negative jobs time out after 30 seconds.
    private void ServeSlowFailures(string pattern, int slots, Dictionary<int, DateTimeOffset> handled, List<int> failed) =>
        Edge.Mesh.Handle<int, int>(pattern, async (job, cancel) =>
        {
            if (job < 0)
                failed.Add(job);
            await Delay(job < 0 ? 30 : 0.2, cancel);
            handled[job] = job < 0 ? throw new TimeoutException() : Now;
            return 0;
        }, new ReceiveOptions { MaxConcurrency = slots });

    private (HashSet<int> Done, int Crashes) RunWithFatalJob(bool inBatches, double seconds)
    {
        HashSet<int> done = [];
        var isDoomed = false;
        var crashes = 0;
        Serve();
        for (DateTimeOffset end = Now.AddSeconds(seconds); Now < end; Pass(0.25))
        {
            if (!isDoomed)
                continue;
            isDoomed = false;
            crashes++;
            Edge.Crash();
            Pass(10);
            Edge.Start();
            Serve();
        }

        return (done, crashes);

        void Serve()
        {
            if (inBatches)
                Edge.Mesh.HandleBatch<int>("work", (batch, cancel) => RunAsync([.. batch.Select(job => job.Value)], cancel));
            else
                Edge.Mesh.Handle<int, bool>("work", (job, cancel) => RunAsync([job], cancel));
        }

        async Task<bool> RunAsync(int[] jobs, CancellationToken cancel)
        {
            isDoomed |= jobs.Contains(Fatal);
            await Task.Delay(TimeSpan.FromSeconds(jobs.Contains(Fatal) ? seconds : 1), Edge.Time, cancel);
            done.UnionWith(jobs);
            return true;
        }
    }
}
