using System.Globalization;

namespace PeerPigeon.Benchmarks;

/// <summary>The sender or the receiver of a durable queue, in a process of its own. Every product runs the same load through this class.</summary>
internal abstract class QueueClient : IAsyncDisposable
{
    public const string Sender = "sender", Receiver = "receiver";

    /// <summary>The commands. Each has a number as its argument, and is answered with a number.</summary>
    public const string Send = "send", SendWork = "work", Expect = "expect", Heap = "heap", Connect = "connect", Disconnect = "disconnect";
    public const string Receipts = "receipts", SendBatched = "batched";

    private const int Callers = 64;

    private static readonly Sample Message = new(0, new('x', 80));

    private long _handled;
    private long _expected;

    public static async Task RunAsync(string product, string url, bool isReceiver, string directory)
    {
        await using QueueClient client = product is JetStreamClient.OnePending or JetStreamClient.Default
            ? new JetStreamClient(url, product)
            : new MeshQueueClient(url, product, isReceiver, directory);
        await client.StartAsync(isReceiver);
        Console.WriteLine("ready");
        while (await Task.Factory.StartNew(Console.ReadLine, default, TaskCreationOptions.LongRunning, TaskScheduler.Default) is { } line)
        {
            string[] words = line.Split(' ');
            int count = int.Parse(words[1], CultureInfo.InvariantCulture);
            await (words[0] switch
            {
                Send or SendWork or SendBatched => Parallel.ForAsync(
                    0, count, new ParallelOptions { MaxDegreeOfParallelism = Callers }, (_, _) => client.EnqueueAsync(Message, words[0])),
                Expect => client.ExpectAsync(count),
                Receipts => client.WaitForReceiptsAsync(),
                Connect or Disconnect => client.SetConnectedAsync(words[0] == Connect),
                _ => Task.CompletedTask,
            });
            Console.WriteLine(words[0] == Heap ? GC.GetTotalMemory(forceFullCollection: true) : 0);
        }
    }

    public abstract ValueTask DisposeAsync();

    protected abstract Task StartAsync(bool isReceiver);

    /// <summary>Completes when the product has confirmed that the message is stored.</summary>
    protected abstract ValueTask EnqueueAsync(Sample message, string command);

    protected virtual Task SetConnectedAsync(bool isConnected) => throw new NotSupportedException();

    /// <summary>Completes when no message that this process has enqueued is waiting any more.</summary>
    protected virtual Task WaitForReceiptsAsync() => throw new NotSupportedException();

    protected void OnHandled(int count = 1) => Interlocked.Add(ref _handled, count);

    private async Task ExpectAsync(int more)
    {
        for (_expected += more; Interlocked.Read(ref _handled) < _expected;)
            await Task.Delay(5);
    }
}
