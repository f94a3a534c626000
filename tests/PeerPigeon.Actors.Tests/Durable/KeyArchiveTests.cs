using PeerPigeon.Actors.Durable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Messages whose history has ended, but whose deduplication keys have not.</summary>
[Trait("Category", "Long")]
[Trait("Tier", "Commit")]
public sealed class KeyArchiveTests() : DurableSpec("peerpigeon.storage.queue-bytes = 2 MiB")
{
    private const int Archived = 2 * KeyArchive.RowsPerBlock, Count = OutgoingHistory.Length + Archived;

    private static readonly NetworkName Home = NetworkName.Parse("fleet");

    private VirtualDisk Disk => Office.State!.Disk;

    private int ArchivedRows => Disk.QueueRows - Disk.ReadQueue(Home).Count;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Key_survives_a_restart_and_an_interrupted_upgrade_and_ends_by_confirmed_time(bool isForAll)
    {
        To to = isForAll ? To.All : To.Name("edge");
        Carrier.Leave();
        Pass(90);
        World.Run(() => Office.Mesh.ForgetMembersAsync(To.Name("carrier")));
        Edge.Mesh.HandleBatch<int>("work", (_, _) => Task.CompletedTask);
        EnqueuedMessage first = EnqueueMany(to, seconds: 3600)[0];
        Pass(60);
        Restart(Office);
        AssertRemembered();

        DateTimeOffset start = Describe(first).EnqueuedAt;
        Office.Crash();
        World.Run(() => UnarchiveAsync((IQueueStorage)Disk.Open(), Home, start));
        Disk.QueuePageRows = 100;
        Disk.Latency = TimeSpan.FromSeconds(1);
        for (var seconds = 0.25; seconds < 10 && ArchivedRows == 0; seconds += 0.5)
        {
            Office.Start();
            Pass(seconds);
            Office.Crash();
        }

        Disk.Latency = TimeSpan.Zero;
        Office.Start();
        AssertRemembered();

        Edge.Leave();
        Office.ClockOffset = TimeSpan.FromDays(2);
        Pass(1800);
        Office.ClockOffset = TimeSpan.Zero;
        AssertRemembered();

        Office.ClockOffset = TimeSpan.FromDays(2);
        Pass(3 * 3600);
        Assert.Equal(0, ArchivedRows);
        Assert.False(Enqueue(0, to: to, options: KeyOf(0)).IsDuplicate);

        void AssertRemembered()
        {
            EnqueuedMessage again = Enqueue(0, to: to, options: KeyOf(0));
            Assert.Equal((first.MessageId, true, QueueState.Handled), (again.MessageId, again.IsDuplicate, Describe(first).State));
            Assert.Equal(Archived, ArchivedRows);
        }
    }

    [Fact]
    public void Count_of_handled_messages_includes_the_archive_after_a_restart()
    {
        const int Calls = 5;      // more blocks than one step reads
        Edge.Mesh.HandleBatch<int>("work", (_, _) => Task.CompletedTask);
        for (var call = 0; call < Calls; call++)
        {
            EnqueueMany(To.Name("edge"), seconds: 3600, firstKey: call * Count);
            Pass(60);
        }

        Restart(Office);
        Pass(10);

        QueueUsage usage = World.Run(() => Office.Mesh.Queue.GetUsageAsync());
        Assert.Equal(Calls * Count, Assert.Single(usage.Outgoing).Handled);
    }

    [Fact]
    public void Evicted_message_is_revived_from_the_archive_and_a_purge_frees_its_key()
    {
        EnqueuedMessage[] sent = EnqueueMany(To.Any, seconds: 10);
        Pass(60);

        // This nearly fills the queue's half of the quota, so the next message evicts nearly all.
        Enqueue(new string('.', 1_030_000), "large", to: To.Any);
        Enqueue(0, "large", to: To.Any);
        Assert.InRange(ArchivedRows, KeyArchive.RowsPerBlock, Archived);
        Restart(Office);

        Office.IsDiskFull = true;
        Fails(MeshErrors.StoreFull, () => Enqueue(1, to: To.Any, options: KeyOf(1)));
        Office.IsDiskFull = false;
        EnqueuedMessage revived = Enqueue(0, seconds: 10, to: To.Any, options: KeyOf(0));
        Assert.Equal((sent[0].MessageId, QueueState.Waiting), (revived.MessageId, Describe(revived).State));
        Pass(60);
        World.Run(() => Office.Mesh.Queue.PurgeAsync(revived.MessageId));
        Restart(Office);

        Assert.NotEqual(sent[0].MessageId, Enqueue(0, to: To.Any, options: KeyOf(0)).MessageId, StringComparer.Ordinal);
        Assert.All(sent[1..3], message => Assert.Equal(QueueState.Expired, Describe(message).State));
    }

    [Fact]
    public async Task Storage_of_an_application_keeps_archived_rows_as_heads()
    {
        await using MemoryDocumentStorage documents = new();
        EntryQueueStorage storage = new(documents);
        ArchiveBlock block = new(1, EraseAt: 5, [new ArchivedRow(1, IdTag: 2, KeyTag: 3, new byte[] { 4 })]);

        await storage.WriteQueueAsync(Home, [new QueueRow(1, Head: null)], mayUseReserve: true, [block]);
        Assert.Equal([block], storage.Archive.FindBlocks(Home, tag: 3));
        Assert.Equal([4], Assert.Single(await new EntryQueueStorage(documents).LoadQueueAsync(Home)).Head!);

        await storage.WriteQueueAsync(Home, [], mayUseReserve: true, [block with { Rows = [] }]);
        Assert.Empty(await new EntryQueueStorage(documents).LoadQueueAsync(Home));
    }

    /// <summary>Stores the messages that were enqueued since a time as version 0.5.0 does.</summary>
    internal static async Task UnarchiveAsync(IQueueStorage storage, NetworkName network, DateTimeOffset start)
    {
        for (long tag = start.ToUnixTimeMilliseconds() / KeyArchive.RowsPerBlock; storage.Archive.ReadLastBlockNumber(network) > 0; tag++)
        {
            foreach (ArchiveBlock block in storage.Archive.FindBlocks(network, tag))
            {
                QueueRow[] heads = Array.ConvertAll(block.Rows, row => new QueueRow(row.Number, row.Head.ToArray()));
                Assert.Null(await storage.WriteQueueAsync(network, heads, mayUseReserve: true, [block with { Rows = [] }]));
            }
        }
    }

    private static CallOptions KeyOf(int number) => new() { DeduplicationKey = $"sale/{number}" };

    private EnqueuedMessage[] EnqueueMany(To to, int seconds, int firstKey = 0) => World.Run(() => Task.WhenAll(
        Enumerable.Range(firstKey, Count).Select(key => Office.Mesh.EnqueueAsync(to, "work", key, TimeSpan.FromSeconds(seconds), KeyOf(key)))));
}
