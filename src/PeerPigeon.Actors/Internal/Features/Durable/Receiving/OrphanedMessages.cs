using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Keeps the messages that cannot be delivered now, and whose last copy this may be, because their sender may have lost its disk.</summary>
/// <remarks>
/// One that the receiver cannot read gets no outcome until its sender has offered it, and one that has expired at the start waits in case the
/// clock is corrected. Neither holds back later messages. Their rows are unchanged, so a restart returns them to the inbox.
/// </remarks>
internal sealed class OrphanedMessages
{
    private const long ClockGrace = TimeSpan.MillisecondsPerHour, MaxClockStep = 60_000;
    private const int MaxStreams = 1024;

    private static readonly TimeSpan ClockCheck = TimeSpan.FromMinutes(1);

    private readonly QueueContext _context;
    private readonly IncomingTable _table;
    private readonly Dictionary<ItemKey, Orphan> _orphans = [];

    // The highest number of each stream that a sender has offered since it appeared. A restored sender lacks only the end of a stream.
    private readonly TwoGenerationDictionary<PeerIdentity, Dictionary<ulong, long>> _offered = new(4096);
    private readonly HashSet<PeerIdentity> _asked = [];

    public OrphanedMessages(QueueContext context, IncomingTable table)
    {
        (_context, _table) = (context, table);
        context.Members.PresenceChanged += member =>
        {
            _offered.Remove(member, out _);
            _asked.Remove(member);
        };
    }

    public IEnumerable<BlockedTopic> Blocked => _orphans.Values.Where(orphan => orphan.Error is not null)
        .Select(orphan => new BlockedTopic(orphan.Message.Topic, BlockedReason.Failing)
        {
            Waiting = 1, OldestAge = TimeSpan.FromMilliseconds(Math.Max(_context.Now - orphan.Message.StoredAt, 0)), LastError = orphan.Error,
        });

    public bool Contains(ItemKey key) => _orphans.ContainsKey(key);

    /// <summary>The sender of a message has shown that it has it.</summary>
    public void OnOffered(ItemKey key)
    {
        if (!_offered.TryPromote(key.From, out Dictionary<ulong, long>? streams) || streams.Count > MaxStreams)
            _offered.Set(key.From, streams = []);
        streams[key.Id.Origin.Replica] = Math.Max(streams.GetValueOrDefault(key.Id.Origin.Replica), key.Id.Origin.Number);
        Restore(key);
    }

    /// <summary>Takes a message that the receiver cannot read out of the inbox, unless its sender can keep it.</summary>
    public bool TryAddUnreadable(IncomingMessage message, string error)
    {
        (ItemKey key, Dot origin) = (message.Key, message.Key.Id.Origin);
        if (message.IsDocument
            || (_offered.TryGetValue(key.From, out Dictionary<ulong, long>? streams) && streams.GetValueOrDefault(origin.Replica) >= origin.Number))
            return false;
        _table.Remove(message);
        message.Attempts--;
        _context.Journal.Save(message);
        Add(message, message.Deadline, error);

        // Its offers may have come before membership showed it.
        if (_context.Members.IsPresent(key.From) && _asked.Add(key.From))
            _context.Send(key.From, new QueuePacket.Resend());
        return true;
    }

    /// <summary>Takes a message that was loaded after its deadline.</summary>
    public void AddExpired(IncomingMessage message)
    {
        Add(message, _context.Steady + ClockGrace, error: null);
        if (!_context.Clock.IsRunning(this))
            _context.Clock.Once(this, ClockCheck, CheckClock);
    }

    /// <summary>Returns a message to the inbox, if it is here.</summary>
    public void Restore(ItemKey key)
    {
        if (!_orphans.TryGetValue(key, out Orphan? orphan))
            return;
        Forget(orphan);
        (orphan.Message.IsRemoved, orphan.Message.IsPaused) = (false, false);
        _table.Add(orphan.Message);
        _table.SpillIfBeyondWindow(orphan.Message);
    }

    public void RestoreUnreadable() =>
        Array.ForEach([.. _orphans.Where(orphan => orphan.Value.Error is not null).Select(orphan => orphan.Key)], Restore);

    public void RestoreFrom(Func<PeerId, bool> isSender) => Array.ForEach([.. _orphans.Keys.Where(key => isSender(key.From))], Restore);

    private void CheckClock()
    {
        IncomingMessage[] expired = [.. _orphans.Values.Where(orphan => orphan.Error is null).Select(orphan => orphan.Message)];
        foreach (IncomingMessage message in expired.Where(one => _context.ClockStep < -MaxClockStep && one.Deadline > _context.Now))
        {
            message.Deadline -= _context.ClockStep;
            Restore(message.Key);
        }

        if (expired.Length > 0)
            _context.Clock.Once(this, ClockCheck, CheckClock);
    }

    private void Add(IncomingMessage message, long until, string? error)
    {
        Orphan orphan = _orphans[message.Key] = new(message, error);
        _table.Quota.Count(message.Key.From, message.Key.To, message.Size);
        message.Timer = _context.SteadyDeadlines.Add(until, () =>
        {
            _context.Warn(message.Key.Id, $"it has expired here unhandled, and its sender {_context.View.LabelOf(message.Key.From)} may not have it");
            Forget(orphan);
            _context.Journal.Delete(message.Row, hasBody: true);
        });
    }

    private void Forget(Orphan orphan)
    {
        IncomingMessage message = orphan.Message;
        _orphans.Remove(message.Key);
        _table.Quota.Count(message.Key.From, message.Key.To, -message.Size);
        _context.SteadyDeadlines.Cancel(message.Timer);
    }

    /// <summary>A message, and why the receiver cannot read it; null if it has expired instead.</summary>
    private sealed record Orphan(IncomingMessage Message, string? Error);
}
