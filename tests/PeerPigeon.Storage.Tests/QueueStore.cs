using PeerPigeon.Core;
using static PeerPigeon.Storage.Tests.StorageDirectory;

namespace PeerPigeon.Storage.Tests;

/// <summary>A document file in a temporary directory, with numbered messages whose content follows from their number.</summary>
internal sealed class QueueStore : IDisposable
{
    private readonly StorageDirectory _directory = new();

    public string File => Path.Combine(_directory.Path, SqliteDocumentStorage.FileName);

    public string Log => LogFile.PathOf(File);

    // Every tenth body has overflow pages.
    public static QueueRow Message(int number) => new(number, Bytes(-number - 1000, 150), Bytes(number, number % 10 == 0 ? 6000 : 400));

    public static async Task AddAsync(IQueueStorage storage, params IEnumerable<int> numbers) =>
        Assert.Null(await storage.WriteQueueAsync(Work, [.. numbers.Select(Message)], mayUseReserve: true));

    public static async Task RemoveAsync(IQueueStorage storage, IEnumerable<int> numbers) => Assert.Null(
        await storage.WriteQueueAsync(Work, [.. numbers.Select(number => new QueueRow(number, Head: null, Body: []))], mayUseReserve: true));

    public static byte[] ReadShared(string file)
    {
        using FileStream stream = new(PrivateFiles.OpenUnlocked(file), FileAccess.Read);
        var bytes = new byte[stream.Length];
        stream.ReadExactly(bytes);
        return bytes;
    }

    public SqliteDocumentStorage Open(TimeSpan? idleDelay = null) =>
        SqliteDocumentStorage.Of(File, new() { Sync = DiskSync.Normal, IdleDelay = idleDelay ?? Timeout.InfiniteTimeSpan }, static _ => { });

    /// <summary>The files as a crash would leave them.</summary>
    public (byte[] File, byte[] Log) Capture() => (ReadShared(File), ReadShared(Log));

    public byte[] CaptureCount() => ReadShared(CommitCount.PathOf(File));

    /// <summary>Replaces everything in the directory.</summary>
    public void Reset(byte[] file, byte[]? log = null, byte[]? count = null)
    {
        Array.ForEach(Directory.GetFiles(_directory.Path), System.IO.File.Delete);
        System.IO.File.WriteAllBytes(File, file);
        if (log is not null)
            System.IO.File.WriteAllBytes(Log, log);
        if (count is not null)
            System.IO.File.WriteAllBytes(CommitCount.PathOf(File), count);
    }

    public async Task<Found> ReopenAsync()
    {
        await using SqliteDocumentStorage storage = Open();
        IQueueStorage queue = storage;
        QueueRow[] heads = [.. (await queue.LoadQueueAsync(Work)).Where(row => row.Head is not [])];
        Assert.All(heads, row => Assert.Equal(Message((int)row.Number).Head, row.Head));
        ILookup<bool, int> byBody = heads.Select(row => (int)row.Number).ToLookup(number => queue.ReadQueueBody(Work, number) is not null);
        Assert.All(byBody[true], number => Assert.Equal(Message(number).Body, queue.ReadQueueBody(Work, number)));
        int documents = (await storage.LoadAsync(Work)).Count;
        return new([.. byBody[true]], [.. byBody[false]], documents, [.. storage.Losses.Losses]);
    }

    public void Dispose() => _directory.Dispose();

    private static byte[] Bytes(int seed, int count)
    {
        var bytes = new byte[count];
        new Random(seed + 1_000_000).NextBytes(bytes);
        return bytes;
    }

    /// <param name="Whole">The messages that are complete.</param>
    /// <param name="WithoutBody">Those that only have a head, which the queue reports by their ids.</param>
    /// <param name="Documents">The number of documents.</param>
    /// <param name="Losses">What the storage reports.</param>
    internal sealed record Found(int[] Whole, int[] WithoutBody, int Documents, string[] Losses);
}
