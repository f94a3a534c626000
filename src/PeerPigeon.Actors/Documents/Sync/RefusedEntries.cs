using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Remembers why versions were refused, so that they are not fetched again until they could be accepted.</summary>
/// <remarks>Sizes are announced, so it remembers only the smallest of the versions that do not fit.</remarks>
/// <param name="isDiskBehind">Whether entries are refused until the disk has caught up.</param>
internal sealed class RefusedEntries(DocumentTable table, Func<bool> isDiskBehind, IActorClock clock)
{
    private const int MaxVersions = 32_768;

    // A store that stays near its limit has room after each deletion, so it compares less and less often.
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1), MaxPause = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan OutrankedDelay = TimeSpan.FromSeconds(2);

    // Room also appears through other buckets, without an event.
    private static readonly TimeSpan PollInterval = TimeSpan.FromMinutes(1);

    private TwoGenerationDictionary<(ulong Place, ulong Id, ulong Member), bool> _versions = new(MaxVersions);
    private readonly HashSet<ulong> _outranked = [];      // places where a refused version may be needed again
    private long? _bytesNeeded, _queueBytes;
    private long? _memoryNeeded;
    private TimeSpan _pause;
    private MonotonicTime _retriedAt;

    /// <summary>Raised when <see cref="IsPartial"/> has become true.</summary>
    public event Action? BecamePartial;

    /// <summary>Raised when a refused version may now be accepted.</summary>
    public event Action? RoomAppeared;

    /// <summary>Raised for each version that the budget of the process refuses.</summary>
    public event Action? MemoryRefused;

    /// <summary>Whether this peer lacks versions that it would accept with more room.</summary>
    public bool IsPartial => IsFull || _queueBytes is not null || IsWaitingForDisk;

    public bool IsFull => _bytesNeeded is not null || IsWaitingForMemory;

    /// <summary>Whether the budget of the process has refused versions that fit into this room's own limits.</summary>
    public bool IsWaitingForMemory => _memoryNeeded is not null;

    public bool IsWaitingForDisk { get; private set; }

    private Capacity Capacity => table.Replica.Capacity;

    /// <param name="member">The member that offers it.</param>
    public bool Contains(ulong place, ulong id, PeerId? member = null) => _versions.Count > 0
        && (_versions.TryGetValue((place, id, 0), out _) || _versions.TryGetValue((place, id, NumberOf(member)), out _));

    /// <param name="member">The member that sent an invalid copy; null if no copy would be accepted.</param>
    public void Add(ulong place, ulong id, PeerId? member = null) => _versions.Set((place, id, NumberOf(member)), true);

    /// <summary>Remembers a version that loses to those held. Some lose only while the winner stays, which need not replace them.</summary>
    public void AddOlder(EntryHead head)
    {
        Add(head.Place, head.Id);
        if (!head.IsRegister || _outranked.Count >= MaxVersions)
            return;
        int held = table.Entries.At(head.Place).Count;
        bool losesOnlyByRank = head.Causality is null ? held > 0 : held >= VersionRules.MaxVersions;
        if (losesOnlyByRank)
            _outranked.Add(head.Place);
    }

    /// <inheritdoc cref="DocumentReplica.Changed" />
    public void OnChanged(IReadOnlyList<EntryHead> before, IReadOnlyList<EntryHead> after)
    {
        if (_outranked.Count == 0 || before.Count == 0)
            return;
        bool hasFewerVersions = after.Count < before.Count || CountLegacy(after) < CountLegacy(before);
        if (!hasFewerVersions)
            return;
        bool hadOutranked = _outranked.Remove(before[0].Place);
        if (hadOutranked && !clock.IsRunning(_outranked))
            clock.Once(_outranked, OutrankedDelay, () => RoomAppeared?.Invoke());

        static int CountLegacy(IReadOnlyList<EntryHead> versions) => versions.Count(head => head.Causality is null);
    }

    /// <summary>Whether an announced version may fit. If not, this peer waits for room.</summary>
    public bool MayFit(VersionNotice version)
    {
        IReadOnlyList<EntryHead> held = table.Entries.At(version.Place);
        long bytes = version.Size - SizeWithParts(held);
        bool bytesFit = bytes <= 0 || bytes <= Capacity.FreeBytes;
        bool entryFits = held.Count > 0 || Capacity.FreeEntries > 0;
        if (version.IsExempt || (bytesFit && entryFits))
            return true;
        Note(() => _bytesNeeded = Math.Min(bytes, _bytesNeeded ?? long.MaxValue));
        return false;
    }

    /// <summary>Whether the process has memory for an announced version. If not, this peer waits for it.</summary>
    public bool MayFitInMemory(VersionNotice version)
    {
        if (version.IsExempt || Capacity.Memory is not { } memory)
            return true;
        IReadOnlyList<EntryHead> held = table.Entries.At(version.Place);
        return AdmitsGrowth(memory, memory.CostOf(held.Count > 0 ? 0 : 1, version.Size - SizeWithParts(held)));
    }

    /// <summary>Whether the process has memory for a version that has arrived. If not, this peer waits for it.</summary>
    public bool FitsInMemory(EntryHead head) =>
        Capacity.Memory is not { } memory || AdmitsGrowth(memory, memory.GrowthOf([head], table.Replica.Replaces(head) ?? []));

    public void OnFull(EntryHead head) => Note(() =>
    {
        Add(head.Place, head.Kind == DocumentKind.Part ? 0 : head.Id);
        long needed = Capacity.FreeEntries <= 0 ? head.Size : Math.Max(head.Size, Capacity.FreeBytes + 1);
        if (head.IsQueued)
            _queueBytes = table.Entries.QueueBytes;
        else
            _bytesNeeded = Math.Min(needed, _bytesNeeded ?? long.MaxValue);
    });

    public void OnDiskBehind() => Note(() => IsWaitingForDisk = true);

    public void CheckSoon()
    {
        if (IsPartial && !clock.IsRunning(this))
            clock.Once(this, CheckInterval, Check);
    }

    public void Clear()
    {
        _versions = new(MaxVersions);
        _bytesNeeded = null;
        _queueBytes = null;
        _memoryNeeded = null;
        IsWaitingForDisk = false;
        _outranked.Clear();
        clock.Cancel(this);
        clock.Cancel(nameof(PollInterval));
    }

    private static ulong NumberOf(PeerId? member) => member is { } id ? OwnerPrefix.Of(id) : 0;

    private long SizeWithParts(IReadOnlyList<EntryHead> versions) =>
        versions.Sum(head => (long)head.Size + table.PartsOf(head).Sum(part => part.Size));

    private bool AdmitsGrowth(DocumentMemory memory, long growth)
    {
        if (memory.Room.Admits(growth))
            return true;
        Note(() => _memoryNeeded = Math.Min(growth, _memoryNeeded ?? long.MaxValue));
        MemoryRefused?.Invoke();
        return false;
    }

    private void Note(Action change)
    {
        bool wasPartial = IsPartial;
        change();
        if (IsWaitingForDisk)
            CheckSoon();
        if (wasPartial)
            return;
        clock.Every(nameof(PollInterval), PollInterval, Check);
        BecamePartial?.Invoke();
    }

    private void Check()
    {
        TimeSpan since = clock.Now - _retriedAt;
        bool hasRoom = (_bytesNeeded <= Capacity.FreeBytes && Capacity.FreeEntries > 0) || table.Entries.QueueBytes < _queueBytes;
        hasRoom |= _memoryNeeded is { } needed && Capacity.Memory!.Room.Admits(needed);
        if (!IsWaitingForDisk && !hasRoom)
            return;
        if (isDiskBehind() || (!IsWaitingForDisk && since < _pause))
        {
            CheckSoon();
            return;
        }

        _pause = since > 4 * _pause ? CheckInterval : TimeSpan.FromTicks(Math.Min(2 * _pause.Ticks, MaxPause.Ticks));
        _retriedAt = clock.Now;
        RoomAppeared?.Invoke();
    }
}
