using PeerPigeon.Actors.Durable;
using PeerPigeon.Core;

namespace PeerPigeon.Actors.Migrations;

/// <summary>Archives the rows that versions before 0.6.0 kept for their deduplication keys, which may be too many to load.</summary>
/// <remarks>It runs before the queues start, off the actor. Each step is one transaction, so the next start continues after a crash.</remarks>
internal sealed class ArchiveMigration(QueueContext context, KeyArchive archive)
{
    private const int BytesPerStep = 1 << 20;

    private readonly PriorityQueue<OutgoingMessage, (long, long)> _handled = new(), _others = new();
    private readonly RowIndex<ValueTuple> _keptKeys = new();
    private readonly List<IArchivable> _step = [];

    /// <summary>Stops at a step that the disk refuses. The remaining rows are then loaded, and archived like new ones.</summary>
    public async ValueTask RunAsync(IEnumerable<QueueRow> rows)
    {
        var bytes = 0;
        foreach (QueueRow row in rows)
        {
            if (Take(KeyArchive.Read(row.Number, row.Head)) is not { } finished)
                continue;
            _step.Add(finished);
            bytes += row.Head!.Length;
            if (bytes < BytesPerStep)
                continue;
            bytes = 0;
            if (!await TryWriteStepAsync())
                return;
        }

        if (_step.Count >= KeyArchive.RowsPerBlock)
            await TryWriteStepAsync();
    }

    // Returns what can be archived now, which for a message is the one that it displaces from the history.
    private IArchivable? Take(IArchivable? row)
    {
        if (row is null || row.KeyHash == 0)
            return null;
        if (row is not OutgoingMessage message)
            return row is FanOut { HasForgottenAllParts: true } ? row : null;
        if (message.Kind == RowKind.Kept)
            _keptKeys.Add(KeyArchive.KeyPositionOf(message));

        // The loader has to see a message with which version 0.4.0 has reused the key of a kept one.
        if (message.HasBody || _keptKeys.HasSequence(KeyArchive.TagOf(message.KeyHash)))
            return null;
        PriorityQueue<OutgoingMessage, (long, long)> history = message.State == QueueState.Handled ? _handled : _others;
        history.Enqueue(message, (message.FinishedAt, message.Row));
        return history.Count > OutgoingHistory.Length ? history.Dequeue() : null;
    }

    private async ValueTask<bool> TryWriteStepAsync()
    {
        List<ArchiveBlock> blocks = archive.Pack(_step);
        List<QueueRow> deletions = _step.ConvertAll(finished => new QueueRow(finished.Row, Head: null));
        _step.Clear();

        // Once these queues have ended, others may be loading the same network.
        Task<string?>? write = null;
        context.Clock.UnlessStopped(Write)();
        return write is not null && await write is null;

        void Write() => write = context.Journal.Storage.WriteQueueAsync(context.Network, deletions, mayUseReserve: true, blocks).AsTask();
    }
}
