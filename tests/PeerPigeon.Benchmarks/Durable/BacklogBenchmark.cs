using System.Diagnostics;

namespace PeerPigeon.Benchmarks;

/// <summary>How a backlog of durable messages fills and drains.</summary>
internal static class BacklogBenchmark
{
    public static Section Section { get; } = new(
        "backlog",
        "A backlog of durable messages",
        """
        Messages of about 100 bytes are enqueued for an absent addressee, with `dht.store.sync = normal`. It then connects, and the time runs from its
        first message to its last. A round ends when the sender has every receipt. Memory is the managed heap after a collection: the sender's with
        the full backlog, and the addressee's halfway.
        """,
        RunAsync);

    private static async Task RunAsync(SectionRun run)
    {
        await using QueueLab lab = new(run);
        QueueLab.Pair pair = await lab.GetPairAsync(QueueProduct.Unflushed);
        ClientProcess sender = pair.Sender;
        ClientProcess receiver = pair.Receiver;
        int[] sizes = run.Quick ? [1_000, 10_000] : [10_000, 100_000];
        string[] columns = [.. sizes.Select(size => $"{size:N0} messages")];
        ResultTable table = run.AddTable("Measurement", (columns[1], columns[0]));
        await pair.DeliverAsync(QueueLoad.Ordered, 2 * sizes[0]);
        for (var round = 0; round < run.Rounds; round++)
        {
            foreach ((int size, string column) in sizes.Zip(columns))
            {
                await receiver.CallAsync(QueueClient.Disconnect);
                var watch = Stopwatch.StartNew();
                await sender.CallAsync(nameof(QueueLoad.Ordered), size);
                table.Add("Enqueued messages/s", column, size / watch.Elapsed.TotalSeconds);
                double senderHeap = await sender.CallAsync(QueueClient.Heap);
                await receiver.CallAsync(QueueClient.Connect);
                await receiver.CallAsync(QueueClient.Expect, 1);
                watch.Restart();
                await receiver.CallAsync(QueueClient.Expect, size / 2);
                double receiverHeap = await receiver.CallAsync(QueueClient.Heap);
                await receiver.CallAsync(QueueClient.Expect, (size / 2) - 1);
                table.Add("Handled messages/s", column, size / watch.Elapsed.TotalSeconds);
                watch.Restart();
                await sender.CallAsync(QueueClient.Receipts);
                table.Add("From the last message to the last receipt, ms", column, watch.Elapsed.TotalMilliseconds);
                table.Add("Sender's memory, MB", column, senderHeap / 1e6);
                table.Add("Addressee's memory, MB", column, receiverHeap / 1e6);
            }
        }

        int largest = 10 * sizes[1];
        await receiver.CallAsync(QueueClient.Disconnect);
        await sender.CallAsync(nameof(QueueLoad.Ordered), largest);
        run.AddTable("One round").Add("Sender's memory, MB", $"{largest:N0} messages", await sender.CallAsync(QueueClient.Heap) / 1e6);
    }
}
