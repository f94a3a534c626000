using System.Globalization;
using System.Runtime;

namespace PeerPigeon.Benchmarks;

/// <summary>The sender or the receiver of a durable queue, in a process of its own. Every product runs the same load through this class.</summary>
internal abstract class QueueClient : IAsyncDisposable
{
    public const string Sender = "sender", Receiver = "receiver";

    /// <summary>The commands, beside each <see cref="QueueLoad"/>. Each has a number as its argument, and is answered with a number.</summary>
    public const string Expect = "expect", Receipts = "receipts", Heap = "heap", Connect = "connect", Disconnect = "disconnect";

    /// <summary>The command that makes a client a durable subscriber of the events, and so many subscribers of the wide events.</summary>
    public const string Subscribe = "subscribe";

    /// <summary>The command that returns the milliseconds that .NET has spent on compiling.</summary>
    public const string Compiling = "compiling";

    private const int Callers = 64, ListLength = 100, FailureInterval = 100;

    protected static readonly Sample Message = new(0, new('x', 80)), LargeMessage = new(0, new('x', 10_000));

    private long _handled;
    private long _expected;
    private long _lastKey;

    public static async Task RunAsync(QueueProduct product, string url, string name, string directory)
    {
        await using QueueClient client = product switch
        {
            QueueProduct.EntityFramework => new OutboxClient(url, name, directory),
            _ when JetStreamClient.Serves(product) => new JetStreamClient(url, product),
            _ => new MeshQueueClient(url, product, name, directory),
        };
        await client.StartAsync(isReceiver: name == Receiver);
        Console.WriteLine("ready");
        while (await Task.Factory.StartNew(Console.ReadLine, default, TaskCreationOptions.LongRunning, TaskScheduler.Default) is { } line)
        {
            string[] words = line.Split(' ');
            int count = int.Parse(words[1], CultureInfo.InvariantCulture);
            await (words[0] switch
            {
                Expect => client.ExpectAsync(count),
                Receipts => client.WaitForReceiptsAsync(),
                Connect or Disconnect => client.SetConnectedAsync(words[0] == Connect),
                Subscribe => client.SubscribeAllAsync(name, count),
                Heap or Compiling => Task.CompletedTask,
                _ => client.SendAsync(Enum.Parse<QueueLoad>(words[0]), count),
            });
            Console.WriteLine(words[0] switch
            {
                Heap => GC.GetTotalMemory(forceFullCollection: true),
                Compiling => (long)JitInfo.GetCompilationTime().TotalMilliseconds,
                _ => 0,
            });
        }
    }

    public abstract ValueTask DisposeAsync();

    protected static IEnumerable<Sample[]> ListsOf(int count) => Enumerable.Repeat(Message, count).Chunk(ListLength);

    protected abstract Task StartAsync(bool isReceiver);

    protected virtual Task SendAsync(QueueLoad load, int count)
    {
        ParallelOptions callers = new() { MaxDegreeOfParallelism = load == QueueLoad.OneCaller ? 1 : Callers };
        return Parallel.ForAsync(0, count, callers, (_, _) => EnqueueAsync(load));
    }

    /// <summary>Completes when the product has confirmed that the message is stored.</summary>
    protected abstract ValueTask EnqueueAsync(QueueLoad load);

    protected abstract Task SubscribeAsync(string subscriber, QueueLoad load);

    protected virtual Task SetConnectedAsync(bool isConnected) => throw new NotSupportedException();

    /// <summary>Whether a handled message is not yet confirmed to the process that stores it.</summary>
    protected abstract Task<bool> AwaitsReceiptsAsync();

    protected string NextKey() => $"order-{Interlocked.Increment(ref _lastKey)}";

    protected void OnHandled(int count = 1) => Interlocked.Add(ref _handled, count);

    /// <summary>Counts a delivery of <see cref="QueueLoad.FailingWork"/>. A round ends with its first attempts, and retries run in the next.</summary>
    /// <returns>False if it has to fail.</returns>
    protected bool OnAttempt(long attempt) => attempt > 1 || Interlocked.Increment(ref _handled) % FailureInterval != 0;

    private async Task SubscribeAllAsync(string name, int wide)
    {
        await SubscribeAsync(name, QueueLoad.Event);
        for (var i = 0; i < wide; i++)
            await SubscribeAsync($"{name}-{i}", QueueLoad.WideEvent);
    }

    private async Task WaitForReceiptsAsync()
    {
        // Receipts come from another process, so the benchmark polls in real time.
        while (await AwaitsReceiptsAsync())
            await Task.Delay(5);
    }

    private async Task ExpectAsync(int more)
    {
        _expected += more;

        // Polling keeps the cost of signalling out of the measured handlers.
        while (Interlocked.Read(ref _handled) < _expected)
            await Task.Delay(5);
    }
}
