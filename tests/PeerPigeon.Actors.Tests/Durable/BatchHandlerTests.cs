namespace PeerPigeon.Actors.Tests;

public sealed class BatchHandlerTests : DurableSpec
{
    private readonly List<string> _calls = [];

    [Fact]
    public void Batches_keep_the_order_across_topics_and_are_confirmed_by_the_return()
    {
        EnqueuedMessage[] sent = [.. Enumerable.Range(0, 9).Select(i => Enqueue(i, i == 6 ? "jobs.other" : "jobs.sales"))];
        Pass(2);
        Handle((_, cancel) => Delay(10, cancel), new() { MaxBatchSize = 4 }, "jobs.*");
        Pass(9);
        Assert.All(sent, one => Assert.Equal(QueueState.Waiting, Describe(one).State));
        Array.ForEach(sent, AwaitReceipt);
        Assert.Equal(["0123", "45", "6", "78"], _calls);
    }

    [Theory]
    [InlineData(1, new[] { "0", "1", "2", "3" })]
    [InlineData(2, new[] { "0123", "0", "1", "2", "3" })]
    public void Message_that_fails_its_batch_takes_no_other_with_it(int maxAttempts, string[] calls)
    {
        EnqueuedMessage[] sent = EnqueueMany(4, options: new() { MaxAttempts = maxAttempts });
        Handle((batch, _) => batch.Any(one => one.Value == 1) ? throw new FormatException() : Task.CompletedTask);
        AwaitReceipt(sent[^1]);
        Assert.Equal(calls, _calls);
        Assert.Equal([QueueState.Handled, QueueState.Dead, QueueState.Handled, QueueState.Handled], sent.Select(one => Describe(one).State));
    }

    [Fact]
    public void Crash_confirms_nothing_of_the_running_batch()
    {
        EnqueuedMessage[] sent = EnqueueMany(3);
        Handle((_, cancel) => Delay(1000, cancel));
        Pass(5);
        Restart(Edge);
        Handle((_, _) => Task.CompletedTask);
        Array.ForEach(sent, AwaitReceipt);
        Assert.Equal(["012", "0", "1", "2"], _calls);
    }

    [Fact]
    public void Messages_can_be_unreadable_rejected_or_postponed_one_by_one()
    {
        EnqueuedMessage unreadable = Enqueue("text");
        EnqueuedMessage[] sent = EnqueueMany(4);
        Handle((batch, _) =>
        {
            if (batch.Count > 1)
            {
                batch[1].Reject("no");
                batch[2].RetryAfter(TimeSpan.FromSeconds(30));
            }

            return Task.CompletedTask;
        });
        Assert.InRange(SecondsOf(() => AwaitReceipt(sent[^1])), 30, 32);
        Assert.Equal(["0123", "2", "3"], _calls);
        Fails(MeshErrors.BadContent, () => AwaitReceipt(unreadable));
        Assert.Equal([QueueState.Handled, QueueState.Rejected, QueueState.Handled, QueueState.Handled], sent.Select(one => Describe(one).State));
    }

    [Fact]
    public void Work_is_batched_and_a_request_is_a_batch_of_one()
    {
        EnqueuedMessage[] sent = EnqueueMany(10, To.Any);
        Handle((_, cancel) => Delay(1, cancel), new() { MaxConcurrency = 1 });
        Array.ForEach(sent, AwaitReceipt);
        Assert.Null(World.Run(() => Office.Mesh.AskAsync<string?>(Edge.Id, "work", 7)));
        Assert.Equal(["0", "123456789", "7"], _calls);
    }

    private EnqueuedMessage[] EnqueueMany(int count, To? to = null, CallOptions? options = null)
    {
        EnqueuedMessage[] sent = [.. Enumerable.Range(0, count).Select(i => Enqueue(i, to: to, options: options))];
        Pass(2);
        return sent;
    }

    [Fact]
    public void Return_after_a_cancellation_confirms_nothing()
    {
        EnqueuedMessage[] sent = [.. Enumerable.Range(0, 5).Select(value => Enqueue(value))];
        Pass(5);
        HashSet<int> booked = [];
        Handle(async (batch, cancel) =>
        {
            foreach (TopicMessage<int> message in batch.TakeWhile(_ => !cancel.IsCancellationRequested))
            {
                booked.Add(message.Value);
                await Delay(2, CancellationToken.None);
            }
        });
        Pass(1);

        Cancel(sent[2]);
        Pass(60);

        Assert.Equal([0, 1, 3, 4], booked.Order());
    }

    [Fact]
    public void Return_after_a_time_limit_confirms_nothing_with_batches_of_one()
    {
        EnqueuedMessage sent = Enqueue(7, options: new() { WorkTimeout = TimeSpan.FromSeconds(1) });
        Handle((_, _) => _calls.Count == 1 ? Delay(2, CancellationToken.None) : Task.CompletedTask, new() { MaxBatchSize = 1 });
        AwaitReceipt(sent);

        Assert.Equal(["7", "7"], _calls);
    }

    private void Handle(Func<IReadOnlyList<TopicMessage<int>>, CancellationToken, Task> act, ReceiveOptions? options = null, string topic = "work") =>
        Edge.Mesh.HandleBatch<int>(
            topic,
            (batch, cancel) =>
            {
                _calls.Add(string.Concat(batch.Select(one => one.Value)));
                return act(batch, cancel);
            },
            options);
}
