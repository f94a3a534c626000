using System.Diagnostics;
using Xunit.Sdk;

namespace PeerPigeon.StoredState.Tests;

/// <summary>Assertions and values that the tests of several releases share.</summary>
internal static class Checks
{
    public static readonly TimeSpan Month = TimeSpan.FromDays(30);
    public static readonly StoreOptions Shared = new() { Space = DocumentSpace.Shared };

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(25);

    public static CallOptions Key(string deduplicationKey) => new() { DeduplicationKey = deduplicationKey };

    public static DocumentOptions Of(IPeerPigeonMesh owner) => new() { Owner = owner.PeerId };

    /// <summary>Repeats assertions until they pass. After the timeout, their last failure is the test's.</summary>
    public static async Task EventuallyAsync(Func<Task> assert)
    {
        long start = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                await assert();
                return;
            }
            catch (Exception failure) when (failure is XunitException or MeshException && Stopwatch.GetElapsedTime(start) < TestTimeouts.Mesh)
            {
                await Task.Delay(PollInterval);
            }
        }
    }

    /// <inheritdoc cref="EventuallyAsync(Func{Task})" />
    public static Task EventuallyAsync(Action assert) => EventuallyAsync(() =>
    {
        assert();
        return Task.CompletedTask;
    });

    public static async Task AssertFailsAsync(string code, Func<Task> call) =>
        Assert.Equal(code, (await Assert.ThrowsAsync<MeshException>(call)).Code);

    public static Task AssertHandledAsync(IPeerPigeonMesh sender, string messageId) =>
        sender.WaitForReceiptAsync(messageId).WaitAsync(TestTimeouts.Mesh);

    public static void AssertDuplicateOf(string messageId, EnqueuedMessage repeated) =>
        Assert.Equal((true, messageId), (repeated.IsDuplicate, repeated.MessageId));

    /// <summary>Waits until only these messages wait. An event waits as long as one of its parts does.</summary>
    public static Task AssertWaitingAsync(IPeerPigeonMesh sender, IEnumerable<string> messageIds) => EventuallyAsync(async () =>
    {
        IReadOnlyList<QueuedMessage> waiting = await sender.Queue.ListAsync(new() { State = QueueState.Waiting });
        Assert.Equal(messageIds.ToHashSet(), waiting.Select(message => message.ParentId ?? message.MessageId).ToHashSet());
    });

    /// <summary>Finds, by key and by id, the 1,100 jobs with which the samples of 0.7.0 and 0.8.0 push older ones into the archive.</summary>
    public static async Task AssertFillersAreHandledAsync(IPeerPigeonMesh sender)
    {
        List<EnqueuedMessage> jobs = [];
        foreach (int[] numbers in Enumerable.Range(0, 1_100).Chunk(550))
        {
            jobs.AddRange(await sender.EnqueueBatchAsync(numbers.Select(number =>
                new MeshPubSub.Enqueue(To.Any, "filler", number, Timeout.InfiniteTimeSpan, Key($"{number}")))));
        }

        Assert.All(jobs, job => Assert.True(job.IsDuplicate));
        QueuedMessage[] found = await Task.WhenAll(jobs.Select(job => sender.Queue.GetAsync(job.MessageId)));
        Assert.All(found, job => Assert.Equal((QueueState.Handled, "filler"), (job.State, job.Topic)));
    }

    /// <summary>Checks the map, set and counter that the samples of 0.2.0 to 0.4.0 have under different names.</summary>
    public static async Task AssertCollectionsAsync(IMeshStorage storage, string map, string set, string[] elements, string counter)
    {
        Assert.Equal(["apple=3"], (await storage.Map(map).GetAsync()).Select(field => $"{field.Key}={field.Value}"));
        Assert.Equal(elements, await ElementsAsync(storage, set));
        Assert.Equal(42, await storage.Counter(counter).GetAsync());
    }

    public static async Task<string[]> ElementsAsync(IMeshStorage storage, string set) =>
        [.. (await storage.Set(set).GetAsync()).Select(element => element.ToString()).Order(StringComparer.Ordinal)];

    public static async Task<string[]> SubscribersAsync(IPeerPigeonMesh mesh) =>
        [.. (await mesh.Queue.GetUsageAsync()).Subscribers.Select(subscriber => subscriber.Name)];

    /// <summary>Waits until two peers without documents have found each other and compared, as an import requires.</summary>
    public static async Task FormEmptyNetworkAsync(IPeerPigeonMesh importer, IPeerPigeonMesh other)
    {
        await other.Storage.StoreAsync("hello", 1, Shared);
        await EventuallyAsync(async () => Assert.Equal(1, await importer.Storage.GetAsync<int>("hello")));
        await importer.Storage.WaitUntilCaughtUpAsync(TestTimeouts.Mesh);
    }

    /// <summary>Makes earlier messages of an ordering key take longer, so that they would finish last if they ran side by side.</summary>
    public static Task WorkAsync(string text) => text.Split(' ') is ["keyed", [var digit], ..]
        ? Task.Delay(TimeSpan.FromMilliseconds(('5' - digit) * 100))
        : Task.CompletedTask;
}
