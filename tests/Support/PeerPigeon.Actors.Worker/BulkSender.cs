namespace PeerPigeon.Actors.Worker;

/// <summary>The sender of FinishedMessageMemoryTests. Each step prints the number of messages that it has affected, and the live heap.</summary>
internal sealed class BulkSender(IPeerPigeonMesh mesh, To to, int count)
{
    private const int Batch = 500;

    // Nothing announces that a member is addressable, or that a queue is empty.
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    public async Task RunAsync(string step)
    {
        int result = step switch
        {
            "send" => await SendAsync(),
            "schedule" => await ScheduleAsync(),
            "bursts" => await AddJobsAsync(Batch),
            "singles" => await AddJobsAsync(perCommit: 1),
            "waiting" => await CountWaitingAsync(),
            "scheduled" => await CountScheduledAsync(),
            "repeat" => await RepeatAsync(),
            "list" => await ListAsync(),
            "retry" => await mesh.Queue.RetryAllAsync(),
            "drain" => await DrainAsync(),
            "purge" => await mesh.Queue.PurgeFailedAsync(),
            _ => throw new ArgumentOutOfRangeException(nameof(step), step, "there is no such step"),
        };
        Console.WriteLine($"step {step} {result} {GC.GetTotalMemory(forceFullCollection: true)}");
    }

    private Task<EnqueuedMessage> EnqueueAsync(int number) =>
        mesh.EnqueueAsync(to, "orders.europe.created", number, TimeSpan.FromDays(7), new CallOptions { DeduplicationKey = $"order/{number}" });

    private async Task<int> SendAsync()
    {
        // The addressee is in another process, so there is no virtual clock to advance.
        while (!mesh.GetMembers().Members.Any(member => member.Name == "accounting"))
            await Task.Delay(Poll, TimeProvider.System);
        var added = 0;
        foreach (int[] numbers in Enumerable.Range(0, count).Chunk(Batch))
        {
            EnqueuedMessage[] sent = await Task.WhenAll(numbers.Select(EnqueueAsync));
            added += sent.Count(message => !message.IsDuplicate);
            await mesh.WaitForReceiptAsync(sent[^1].MessageId).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await DrainAsync();
        return added;
    }

    // No member handles the jobs, and each has a topic of its own.
    private async Task<int> AddJobsAsync(int perCommit)
    {
        foreach (int[] numbers in Enumerable.Range(0, count).Chunk(perCommit))
            await mesh.EnqueueBatchAsync(numbers.Select(number => new MeshPubSub.Enqueue(To.Any, $"jobs.{number}", number, TimeSpan.FromDays(7))));
        return await CountWaitingAsync();
    }

    private async Task<int> CountWaitingAsync() => (await mesh.Queue.GetUsageAsync()).Outgoing.Sum(queue => queue.Waiting);

    // The due times are scattered over a day.
    private async Task<int> ScheduleAsync()
    {
        DateTimeOffset tomorrow = TimeProvider.System.GetUtcNow().AddDays(1);
        foreach (int[] numbers in Enumerable.Range(0, count).Chunk(Batch))
        {
            await mesh.EnqueueBatchAsync(numbers.Select(number => new MeshPubSub.Enqueue(
                To.Any, "reminders", number, TimeSpan.FromDays(7), new CallOptions { NotBefore = tomorrow.AddSeconds(number * 7919L % 86_400) })));
        }

        return await CountScheduledAsync();
    }

    private async Task<int> CountScheduledAsync() => (await mesh.Queue.GetUsageAsync()).Outgoing.Sum(queue => queue.Scheduled);

    // Counts a sample of a hundred keys, each for a hundredth of all.
    private async Task<int> RepeatAsync()
    {
        var known = 0;
        for (var number = 0; number < count; number += count / 100)
        {
            EnqueuedMessage again = await EnqueueAsync(number);
            if (again.IsDuplicate && await mesh.Queue.GetAsync(again.MessageId) is { State: QueueState.Handled })
                known += count / 100;
        }

        return known;
    }

    private async Task<int> ListAsync()
    {
        var listed = 0;
        string? after = null;
        while (await mesh.Queue.ListAsync(new QueueQuery { After = after }) is [.., var last] page)
        {
            listed += page.Count;
            after = last.MessageId;
        }

        return listed;
    }

    private async Task<int> DrainAsync()
    {
        // Receipts come from another process. The interval affects only how soon the last one is noticed.
        while ((await mesh.Queue.GetUsageAsync()).Outgoing.Any(queue => queue.Waiting > 0))
            await Task.Delay(Poll, TimeProvider.System);
        return (await mesh.Queue.GetUsageAsync()).Outgoing.Sum(queue => queue.Failed);
    }
}
