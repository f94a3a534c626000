namespace PeerPigeon.Actors.Tests;

/// <summary>A good job gets its second attempt, although older jobs keep failing slowly and need more than all slots for retries.</summary>
[Trait("Tier", "Commit")]
public sealed class RetryTurnTests() : DurableSpec("peerpigeon.storage.queue-window = 16")
{
    private const int Good = 0, Other = -1, Slots = 4;

    private int _goodRuns;

    [Theory]
    [InlineData(14), InlineData(40)]
    public void Job_that_fails_once_waits_for_at_most_two_rounds_of_the_others(int badJobs)
    {
        Serve(_ => throw new IOException("down for a moment"));
        EnqueueBadJobs(badJobs);

        EnqueuedMessage good = Enqueue(Good, seconds: 86_400, to: To.Any);
        PassWithOtherWork(2 * badJobs * 30 / (Slots - 1));

        Assert.Equal(QueueState.Handled, Describe(good).State);
    }

    [Theory]
    [InlineData(14), InlineData(40)]
    public void Job_that_has_lost_its_worker_once_does_not_wait_behind_retries(int badJobs)
    {
        Serve(cancel => Delay(1000, cancel));
        EnqueueBadJobs(badJobs);
        EnqueuedMessage good = Enqueue(Good, seconds: 86_400, to: To.Any);
        World.WaitUntil(() => _goodRuns == 1);

        Restart(Edge);
        Serve(cancel => Delay(1000, cancel));
        Pass(20);

        Assert.Equal(QueueState.Handled, Describe(good).State);
    }

    private void EnqueueBadJobs(int count)
    {
        for (var job = 1; job <= count; job++)
            Enqueue(job, seconds: 86_400, to: To.Any);
        PassWithOtherWork(1200);
    }

    // Without successes, the sender would back off from the worker.
    private void PassWithOtherWork(int seconds)
    {
        for (var passed = 0; passed < seconds; passed += 5)
        {
            Enqueue(Other, to: To.Any);
            Pass(5);
        }
    }

    private void Serve(Func<CancellationToken, Task> firstGoodRun) => Edge.Mesh.Handle<int, bool>("work", async (job, cancel) =>
    {
        if (job == Other)
            return true;
        if (job != Good)
        {
            await Delay(30, cancel);
            throw new TimeoutException();
        }

        _goodRuns++;
        if (_goodRuns == 1)
            await firstGoodRun(cancel);
        return true;
    }, new ReceiveOptions { MaxConcurrency = Slots });
}
