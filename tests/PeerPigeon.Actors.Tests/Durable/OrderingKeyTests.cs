using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>The window is so small that messages also pass through every tail.</summary>
[Trait("Tier", "Commit")]
public sealed class OrderingKeyTests() : DurableSpec("peerpigeon.storage.queue-window = 4")
{
    private readonly List<(Step Step, DateTimeOffset Began, DateTimeOffset Ended)> _runs = [];

    private DateTimeOffset Now => World.Time.GetUtcNow();

    [Theory, InlineData(false), InlineData(true)]
    public void Keys_run_in_parallel_and_each_in_order_across_topics_and_workers(bool restartsSender)
    {
        EnqueuedMessage[] sent = [.. Enumerable.Range(0, 6).SelectMany(number => Enumerable.Range(0, 10).Select(key => Send($"{key}", number)))];
        Work(Edge, seconds: 5);
        Work(Carrier, seconds: 5);
        if (restartsSender)
        {
            Pass(12);
            Restart(Office);
        }

        Assert.InRange(SecondsOf(() => Array.ForEach(sent, AwaitReceipt)), 15, 45);
        Assert.All(_runs.GroupBy(run => run.Step.Key), runs =>
        {
            Assert.Equal(Enumerable.Range(0, 6), runs.Select(run => run.Step.Number));
            Assert.All(runs.Zip(runs.Skip(1)), pair => Assert.True(pair.First.Ended <= pair.Second.Began));
        });
    }

    [Fact]
    public void Failing_job_blocks_only_its_key_until_it_is_a_dead_letter()
    {
        var isBroken = true;
        Work(Edge, fails: step => isBroken && step is { Key: "bad", Number: 0 });
        EnqueuedMessage poison = Send("bad", 0, new CallOptions { MaxAttempts = 8 });
        EnqueuedMessage[] blocked = [.. Enumerable.Range(1, 20).Select(number => Send("bad", number))];

        AwaitReceipt(Send("good", 0));
        AwaitReceipt(Enqueue(new Step("none", 0), "work.0", to: To.Any));
        Assert.Empty(NumbersOf("bad"));

        Array.ForEach(blocked, AwaitReceipt);
        Assert.Equal(QueueState.Dead, Describe(poison).State);
        isBroken = false;
        Send("bad", 21);
        World.Run(() => Office.Mesh.Queue.RetryAsync(poison.MessageId));
        AwaitReceipt(poison);
        Assert.Equal([.. Enumerable.Range(1, 21), 0], NumbersOf("bad"));
    }

    [Fact]
    public void Cancelling_a_job_in_the_middle_lets_none_pass_the_first()
    {
        Work(Edge, seconds: 100);
        EnqueuedMessage[] sent = [.. Enumerable.Range(0, 3).Select(number => Send("a", number))];
        Cancel(sent[1]);

        AwaitReceipt(sent[2]);

        Assert.Equal([0, 2], NumbersOf("a"));
        Assert.True(_runs[0].Ended <= _runs[1].Began);
    }

    [Fact]
    public void Slow_job_stays_with_its_worker()
    {
        Work(Edge, seconds: 1000);
        Work(Carrier, seconds: 1000);

        Send("a", 0);
        Pass(2500);

        Assert.Single(_runs);
    }

    [Fact]
    public void Strict_work_waits_for_blocked_jobs_although_later_work_fills_the_window()
    {
        Send("a", 0);
        Send("a", 2);
        Send("a", 4);
        Enqueue(new Step("a", 6), "work.0", to: To.Any, options: new() { StrictOrder = true });
        EnqueuedMessage[] later = [.. Enumerable.Range(0, 10).Select(_ => Enqueue(new Step("a", 8), "work.0", to: To.Any))];
        Work(Edge, seconds: 1);

        Array.ForEach(later, AwaitReceipt);

        Assert.Equal([0, 2, 4, 6, .. Enumerable.Repeat(8, 10)], NumbersOf("a"));
    }

    private IEnumerable<int> NumbersOf(string key) => _runs.Where(run => run.Step.Key == key).Select(run => run.Step.Number);

    private EnqueuedMessage Send(string key, int number, CallOptions? options = null) =>
        Enqueue(new Step(key, number), $"work.{number % 2}", to: To.Any, options: (options ?? CallOptions.Default) with { OrderingKey = key });

    private void Work(TestPeer worker, double seconds = 0, Func<Step, bool>? fails = null) =>
        worker.Mesh.Handle<Step, int>("work.*", async (step, cancel) =>
        {
            DateTimeOffset began = Now;
            await Delay(seconds, cancel);
            _runs.Add(fails?.Invoke(step) == true ? throw new IOException("down") : (step, began, Now));
            return 0;
        });

    private sealed record Step(string Key, int Number);
}
