using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Indexes the fan-outs that are not archived. One whose parts are all failed or spilled is only on the disk.</summary>
internal sealed class FanOutTable(QueueContext context, OutgoingIndex parts)
{
    private readonly Dictionary<long, FanOut> _inMemory = [];
    private readonly RowIndex<ValueTuple> _byId = new(), _byKey = new();
    private List<long> _released = [];

    public void Add(FanOut fanOut)
    {
        _inMemory[fanOut.Row] = fanOut;
        _byId.Add(new RowPosition(fanOut.Id.Sequence, fanOut.Row));
        if (fanOut.KeyHash != 0)
            _byKey.Add(KeyArchive.KeyPositionOf(fanOut));
    }

    public void Remove(FanOut fanOut)
    {
        if (!_inMemory.Remove(fanOut.Row))
            return;
        _byId.Remove(new RowPosition(fanOut.Id.Sequence, fanOut.Row));
        if (fanOut.KeyHash != 0)
            _byKey.Remove(KeyArchive.KeyPositionOf(fanOut));
    }

    public void FreeKey(FanOut fanOut)
    {
        if (fanOut.KeyHash != 0)
            _byKey.Remove(KeyArchive.KeyPositionOf(fanOut));
        fanOut.KeyHash = 0;
    }

    public FanOut? Find(DurableId id) => _byId.HasSequence(id.Sequence) ? Load(_byId, id.Sequence).FirstOrDefault(fanOut => fanOut.Id == id) : null;

    public FanOut? FindByKey(UInt128 hash) => Load(_byKey, KeyArchive.TagOf(hash))
        .Where(fanOut => fanOut.KeyHash == hash && (fanOut.Users.All > 0 || context.Now < context.KeyEndOf(fanOut.FinishedAt)))
        .MaxBy(fanOut => (fanOut.Users.All > 0, fanOut.Row));

    /// <summary>Whether a part that cannot be evicted needs the body of a fan-out.</summary>
    public bool IsPinned(long row) =>
        _inMemory.TryGetValue(row, out FanOut? fanOut) ? fanOut.Users.Pinned > 0 : parts.PartsOf(row).Any(part => !part.Value.IsEvictable);

    /// <summary>Returns a fan-out that must not be changed, because it may be a copy.</summary>
    public FanOut Peek(long row)
    {
        if (_inMemory.TryGetValue(row, out FanOut? fanOut))
            return fanOut;
        BinaryFieldReader fields = context.Journal.ReadHead(row);
        fanOut = FanOut.Read(row, ref fields)!;
        foreach ((_, MessageSummary part) in parts.PartsOf(row))
        {
            fanOut.Count(part.State, 1);
            fanOut.CountUser(part.IsEvictable, 1);
        }

        return fanOut;
    }

    /// <summary>Returns a fan-out that may be changed. It stays in memory at least until its changes are stored.</summary>
    public FanOut Load(long row)
    {
        FanOut fanOut = Peek(row);
        if (_inMemory.TryAdd(row, fanOut))
            Release(row);
        return fanOut;
    }

    /// <summary>Calls <see cref="UnloadIfIdle"/> after the next commit.</summary>
    public void Release(long row)
    {
        if (_released.Count == 0)
            context.Journal.AfterCommit(UnloadReleased);
        if (_released.Count == 0 || _released[^1] != row)
            _released.Add(row);
    }

    public void UnloadIfIdle(long row)
    {
        if (_inMemory.GetValueOrDefault(row) is not { PartsInMemory.Count: 0, ListedParts: > 0 })
            return;
        if (context.Journal.IsPending(row))
            Release(row);
        else
            _inMemory.Remove(row);
    }

    private IEnumerable<FanOut> Load(RowIndex<ValueTuple> index, long sequence) =>
        index.WithSequence(sequence).Select(entry => Load(entry.Position.Row));

    private void UnloadReleased()
    {
        List<long> rows = _released;
        _released = [];
        foreach (long row in rows.Distinct())
            UnloadIfIdle(row);
    }
}
