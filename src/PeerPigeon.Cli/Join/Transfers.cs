using PeerPigeon.Actors;
using PeerPigeon.Cli.Terminal;

namespace PeerPigeon.Cli.Join;

/// <summary>Tracks active file transfers and formats their progress rows.</summary>
internal sealed class Transfers(TimeProvider time)
{
    /// <summary>The maximum number of rows. The oldest transfers are shown first.</summary>
    public const int MaxRows = 3;

    /// <summary>The clock by which they are measured.</summary>
    public TimeProvider Time => time;

    private readonly Lock _gate = new();
    private readonly List<Transfer> _running = [];

    /// <summary>Adds a transfer, which is shown until it is disposed.</summary>
    public Transfer Start(string title, long? total)
    {
        Transfer transfer = new(this, title, total, time.GetTimestamp());
        lock (_gate)
            _running.Add(transfer);
        return transfer;
    }

    public IReadOnlyList<string> Rows(int room)
    {
        lock (_gate)
        {
            return
            [
                .. _running.Take(MaxRows)
                .Select(one => ProgressText.Of(one.Title, one.Done, one.Total, time.GetElapsedTime(one.StartedAt), ProgressText.Bytes, room)),
            ];
        }
    }

    private void End(Transfer transfer)
    {
        lock (_gate)
            _running.Remove(transfer);
    }

    /// <summary>The progress of one file transfer.</summary>
    internal sealed class Transfer(Transfers all, string title, long? total, long startedAt) : IProgress<StreamProgress>, IDisposable
    {
        private long _done;

        public string Title { get; } = title;

        public long? Total { get; } = total;

        public long StartedAt { get; } = startedAt;

        public long Done => Interlocked.Read(ref _done);

        public void Add(long bytes) => Interlocked.Add(ref _done, bytes);

        public void Report(StreamProgress value) => Interlocked.Exchange(ref _done, value.BytesSent);

        public void Dispose() => all.End(this);
    }
}
