using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>A message or a fan-out.</summary>
internal interface IArchivable : IJournaled
{
    DurableId MessageId { get; }

    PeerId From { get; }

    UInt128 KeyHash { get; }

    long FinishedAt { get; }
}

/// <summary>Keeps finished messages on the disk from the end of their history to the end of their deduplication keys. They take no memory.</summary>
/// <remarks>A lookup makes a new object, which must not be kept. It throws an <see cref="IOException"/> if the disk cannot be read.</remarks>
internal sealed class KeyArchive(QueueContext context)
{
    public const int RowsPerBlock = 64;

    private const int BytesPerBlock = 32 << 10, ErasedPerCommit = 16;
    private const long ReadRetry = TimeSpan.MillisecondsPerMinute;

    private readonly Dictionary<long, ArchiveBlock> _uncommitted = [];
    private Deadline? _erasure;

    /// <summary>The highest number that a block has had; 0 if there has been none since the start.</summary>
    public long LastBlock { get; set; }

    private IQueueArchive Storage => context.Journal.Storage.Archive;

    public static long TagOf(UInt128 keyHash) => unchecked((long)keyHash);

    /// <summary>Its position in an index that is ordered by key.</summary>
    public static RowPosition KeyPositionOf(IArchivable keyed) => new(TagOf(keyed.KeyHash), keyed.Row);

    /// <returns>Null unless it is the head of a fan-out, or of a message that is not a part.</returns>
    public static IArchivable? Read(long row, ReadOnlyMemory<byte> head)
    {
        var fields = new BinaryFieldReader(head);
        return RowKinds.Read(ref fields) switch
        {
            RowKind.Outgoing or RowKind.Kept => OutgoingMessage.Read(row, ref fields, static text => text),
            RowKind.FanOut => FanOut.Read(row, ref fields),
            _ => null,
        };
    }

    public void Start()
    {
        if (LastBlock > 0)
            Erase();
    }

    /// <exception cref="MeshException">There is a key, and no room for it.</exception>
    public void RequireRoom(UInt128 keyHash)
    {
        if (keyHash != 0 && LastBlock > 0 && Storage.KeyShortage is { } shortage)
        {
            throw new MeshException(
                MeshErrors.StoreFull,
                $"there is no room for more deduplication keys: {shortage}, or wait until keys end, 24 hours after their messages");
        }
    }

    public IArchivable? Find(DurableId id) => LastBlock == 0 ? null : Find(TagOf(id), id)?[0];

    public IArchivable? FindByKey(UInt128 hash)
    {
        if (LastBlock == 0 || Find(TagOf(hash), id: null) is not { } candidates)
            return null;
        foreach (IArchivable candidate in candidates)
        {
            if (candidate.KeyHash == hash && context.Now < context.KeyEndOf(candidate.FinishedAt))
                return candidate;
        }

        return null;
    }

    /// <summary>Makes new blocks, without storing them.</summary>
    public List<ArchiveBlock> Pack(IReadOnlyList<IArchivable> finished)
    {
        List<ArchiveBlock> blocks = [];
        for (var next = 0; next < finished.Count;)
        {
            List<ArchivedRow> rows = new(RowsPerBlock);
            long eraseAt = 0;
            LastBlock++;
            for (var bytes = 0; next < finished.Count && rows.Count < RowsPerBlock && bytes < BytesPerBlock; next++)
            {
                IArchivable one = finished[next];
                rows.Add(new ArchivedRow(one.Row, TagOf(one.MessageId), TagOf(one.KeyHash), context.Journal.Encode(one)));
                bytes += rows[^1].Head.Length;
                eraseAt = Math.Max(eraseAt, context.KeyEndOf(one.FinishedAt));
                LastBlock = Math.Max(LastBlock, one.Row);
            }

            blocks.Add(new ArchiveBlock(LastBlock, eraseAt, [.. rows]));
        }

        return blocks;
    }

    /// <summary>Adds messages. The caller deletes their rows in the same transaction.</summary>
    public void Add(IReadOnlyList<IArchivable> finished)
    {
        var next = 0;
        foreach (ArchiveBlock block in Pack(finished))
        {
            Write(block);
            for (int end = next + block.Rows.Length; next < end; next++)
                (finished[next] as OutgoingMessage)?.Block = block;
        }
    }

    /// <summary>Gives a message its row back, because it is revived or has got a late receipt.</summary>
    public void Restore(OutgoingMessage message)
    {
        ArchiveBlock block = _uncommitted.GetValueOrDefault(message.Block!.Number, message.Block);
        Write(block with { Rows = [.. block.Rows.Where(row => row.Number != message.Row)] });
        message.Block = null;
        context.Journal.Undelete(message);
    }

    // Neighbours share a tag, so that a block needs few index entries for its ids.
    private static long TagOf(DurableId id) => id.Sequence / RowsPerBlock;

    // Both kinds of head begin with their kind and their id.
    private static DurableId IdOf(ArchivedRow row)
    {
        var fields = new BinaryFieldReader(row.Head);
        RowKinds.Read(ref fields);
        return DurableId.Read(ref fields);
    }

    // Returns null if there is no candidate, as for every new key.
    private List<IArchivable>? Find(long tag, DurableId? id)
    {
        List<IArchivable>? found = null;
        foreach (ArchiveBlock block in _uncommitted.Values)
            Search(block);
        foreach (ArchiveBlock block in Storage.FindBlocks(context.Network, tag))
        {
            if (!_uncommitted.ContainsKey(block.Number))
                Search(block);
        }

        return found;

        void Search(ArchiveBlock block)
        {
            foreach (ArchivedRow row in block.Rows)
            {
                bool matches = id is null ? row.KeyTag == tag : row.IdTag == tag && IdOf(row) == id;
                if (!matches || Read(row.Number, row.Head) is not { } archived || archived.From != context.Self)
                    continue;
                (archived as OutgoingMessage)?.Block = block;
                found ??= [];
                found.Add(archived);
            }
        }
    }

    private void Write(ArchiveBlock block)
    {
        _uncommitted[block.Number] = block;
        context.Journal.Save(block);
        context.Journal.AfterCommit(() =>
        {
            if (ReferenceEquals(_uncommitted.GetValueOrDefault(block.Number), block))
                _uncommitted.Remove(block.Number);
            EraseAt(block.EraseAt);
        });
    }

    private void EraseAt(long time)
    {
        if (_erasure?.At <= time)
            return;
        _erasure?.Cancel();
        _erasure = context.HistoryDeadlines.Add(time, Erase);
    }

    // The commit of each deletion schedules the next call.
    private void Erase()
    {
        _erasure?.Cancel();
        _erasure = null;
        long now = context.Confirmed.Now;
        try
        {
            foreach (ArchiveBlock empty in Storage.ListOldestBlocks(context.Network, ErasedPerCommit))
            {
                if (empty.EraseAt > now)
                    EraseAt(empty.EraseAt);
                else if (!_uncommitted.ContainsKey(empty.Number))
                    Write(empty);
            }
        }
        catch (IOException)
        {
            EraseAt(now + ReadRetry);
        }
    }
}
