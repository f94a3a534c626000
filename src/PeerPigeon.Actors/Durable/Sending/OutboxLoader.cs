using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Migrations;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Fills the outbox with the rows of earlier runs.</summary>
internal sealed class OutboxLoader(QueueContext context, DurableOutbox outbox)
{
    private readonly List<OutgoingMessage> _history = [];
    private readonly List<(RowPosition Position, OutgoingMessage? InMemory)> _unsent = [];
    private FanOut? _fanOut;      // the rows of its parts follow it
    private int _waiting;
    private long _lastSequence;

    private OutgoingTable Table => outbox.Table;

    /// <summary>Prepares the archive, and returns the first page of rows.</summary>
    public async ValueTask<IReadOnlyList<QueueRow>> LoadAsync()
    {
        IQueueStorage storage = context.Journal.Storage;
        IReadOnlyList<QueueRow> page = await storage.LoadQueueAsync(context.Network);
        if (context.Mesh.Ports.Key is null)
            return page;
        Table.Archive.LastBlock = storage.Archive.ReadLastBlockNumber(context.Network);
        if (await new WorkMigration(context, Table.Archive.LastBlock).RunAsync(storage.ReadAll(context.Network, page)))
            page = await storage.LoadQueueAsync(context.Network);
        bool hasMorePages = page.Count > 0 && storage.ReadQueuePage(context.Network, page.Max(row => row.Number)).Count > 0;
        if (hasMorePages)
        {
            await new ArchiveMigration(context, Table.Archive).RunAsync(storage.ReadAll(context.Network, page));
            page = await storage.LoadQueueAsync(context.Network);
        }

        context.Journal.ReserveRows(Table.Archive.LastBlock);
        return page;
    }

    /// <summary>Loads a row. Rows must come in the order of their numbers.</summary>
    public bool Load(RowKind kind, long row, ref BinaryFieldReader fields)
    {
        if (kind == RowKind.FanOut)
        {
            EndFanOut();
            _fanOut = FanOut.Read(row, ref fields);
            if (_fanOut?.From == context.Self)
                Table.FanOuts.Add(_fanOut);
            return _fanOut is not null;
        }

        (long parentRow, DurableId? after) = kind == RowKind.FanOutPart ? OutgoingMessage.ReadPart(ref fields) : default;
        if (OutgoingMessage.Read(row, ref fields, Table.Reader.Intern) is not { } message)
            return false;

        // A part whose fan-out is lost becomes a message with a damaged body.
        message.Parent = _fanOut?.Row == parentRow ? _fanOut : null;
        message.After = after;
        if (TryExtend(message) || (kind == RowKind.FanOutPart && message is { Parent: null, IsWork: false }))
            context.Journal.Save(message);
        context.Confirmed.Observe(message.FinishedAt);
        if (message.From != context.Self)
            KeepForeign(message);
        else if (DowngradeDuplicates.IsCopy(message, Table))
            context.Journal.Delete(message.Row, message.HasBody);
        else
            Add(message);
        return true;
    }

    public void Start()
    {
        EndFanOut();
        foreach ((RowPosition position, OutgoingMessage? inMemory) in _unsent.OrderBy(unsent => unsent.Position.Sequence))
        {
            OutgoingMessage message = inMemory ?? Reload(position);
            outbox.Window.Send(message, isOld: true);
            if (message.Parent is { } parent)
                Table.FanOuts.UnloadIfIdle(parent.Row);
        }

        foreach (OutgoingMessage message in _history.OrderBy(message => message.FinishedAt).ThenBy(message => message, OutgoingMessage.InOrder))
            Table.History.Add(message);
        outbox.Window.Start();
        Table.Archive.Start();
        _unsent.Clear();
        _unsent.TrimExcess();
        _history.Clear();
        _history.TrimExcess();
    }

    private void Add(OutgoingMessage message)
    {
        DowngradeDuplicates.CancelSuperseded(message, Table);
        outbox.Ids.Observe(message.Id.Sequence);
        if (message.State == QueueState.Waiting)
            AddWaiting(message);
        else
            Table.Add(message);
        if (!message.HasBody)
            _history.Add(message);
        _lastSequence = Math.Max(_lastSequence, message.MessageId.Sequence);
    }

    // Retried and adopted messages are not in the order of their rows, so they join their queues when all rows have been read.
    private void AddWaiting(OutgoingMessage message)
    {
        _waiting++;
        bool fitsWindow = _waiting <= context.Settings.QueueWindow;
        bool isInOrder = message.Id == message.MessageId && message.Id.Sequence > _lastSequence;
        if (!fitsWindow && isInOrder)
        {
            outbox.Window.Load(message);
            return;
        }

        Table.Add(message);
        if (!fitsWindow)
            Table.Unload(message);
        _unsent.Add((message.Position, fitsWindow ? message : null));
    }

    private OutgoingMessage Reload(RowPosition position)
    {
        OutgoingMessage message = Table.Reader.Read(position.Row);
        message.IsSpilled = false;
        message.Item = null;
        Table.Load(message);
        return message;
    }

    private void EndFanOut()
    {
        if (_fanOut?.From != context.Self)
            return;
        if (_fanOut.ListedParts == 0)
            Table.History.Retire(_fanOut);
        else
            Table.FanOuts.UnloadIfIdle(_fanOut.Row);
        _fanOut = null;
    }

    // The messages of a former key cannot be sent. They are kept, in case that key returns.
    private void KeepForeign(OutgoingMessage message)
    {
        long row = message.Row;
        if (message.HasBody)
            context.WarnOfFormerKey(message.MessageId, message.From);
        else if (message.Parent is null)
            context.Deadlines.Add(message.FinishedAt + DurableId.Retention, () => context.Journal.Delete(row, hasBody: false));
    }

    private bool TryExtend(OutgoingMessage message)
    {
        if (message is not { State: QueueState.Waiting, Extension: 0 })
            return false;
        message.Extension = MessageTimes.ExtensionOf(message.Id, message.EnqueuedAt, context.Now);
        return message.Extension > 0;
    }
}
