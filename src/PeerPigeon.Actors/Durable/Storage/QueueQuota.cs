using System.Runtime.InteropServices;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Shares <c>storage.queue-bytes</c> among the senders and addressees of waiting messages.</summary>
/// <remarks>
/// It uses the dynamic threshold of shared switch buffers (Choudhury and Hahne): a queue may grow while it is smaller than the free space, so a
/// long queue always leaves room for the others, however many there are.
/// </remarks>
/// <param name="describe">Names a sender or an addressee.</param>
internal sealed class QueueQuota(DurableSettings settings, Func<To, string> describe)
{
    /// <summary>The bytes charged for a message in addition to its body, for its head on the disk and in memory.</summary>
    public const int Overhead = 256;

    // The last sixteenth is kept for short queues, because queues that fill one after the other halve the free space each time.
    private const int ReserveDivisor = 16, ShortDivisor = 4096;

    private const double NearlyFull = 0.8;

    private readonly Dictionary<(To From, To To), long> _queues = [];
    private readonly Dictionary<To, long> _senders = [], _addressees = [];
    private readonly List<Meter> _unsettled = [];
    private long _bytes;

    /// <summary>Whether it counts the messages of many senders to many addressees.</summary>
    public bool IsShared { get; init; }

    private long Free => settings.QueueBytes - _bytes;

    /// <summary>Counts a message that was added or, with a negative size, removed.</summary>
    public void Count(PeerId from, To to, long size)
    {
        _bytes += size;
        CountShares(from, to, size);
    }

    public Meter MeterOf(PeerId from, To to) => new(this, from, to);

    public bool Allows(PeerId from, To to, long size) => IsFarFromLimits(size) || FindLimit(from, to, size) == Limit.None;

    /// <summary>Whether only the removal of messages to the same addressee would make room.</summary>
    public bool IsAtAddresseeLimit(PeerId from, To to, long size) => FindLimit(from, to, size) == Limit.Addressee;

    /// <summary>Whether a message would take the total, its sender or its addressee beyond a fraction of their quota.</summary>
    public bool Exceeds(int divisor, PeerId from, To to, long size)
    {
        if (_bytes + size > settings.QueueBytes / divisor)
            return true;
        if (settings.QueueSenderBytes > 0 && _senders.GetValueOrDefault(from) + size > settings.QueueSenderBytes / divisor)
            return true;
        return settings.QueueAddresseeBytes > 0 && _addressees.GetValueOrDefault(to) + size > settings.QueueAddresseeBytes / divisor;
    }

    /// <summary>Names the quota that refuses a message, and who uses it.</summary>
    public string Explain(PeerId from, To to, long size) => FindLimit(from, to, size) switch
    {
        Limit.Addressee => $"{_addressees.GetValueOrDefault(to)} bytes wait for {describe(to)}, and the quota of an addressee is "
            + $"{settings.QueueAddresseeBytes} (storage.queue-addressee-bytes)",
        Limit.Sender => $"{_senders.GetValueOrDefault(from)} bytes from {describe(from)} are waiting, and the quota of a sender is "
            + $"{settings.QueueSenderBytes} (storage.queue-sender-bytes); {Largest()}",
        Limit.Share => $"{_queues.GetValueOrDefault((from, to))} bytes from {describe(from)} wait for {describe(to)}, which is that addressee's "
            + $"share of {settings.QueueBytes} (storage.queue-bytes); {Largest()}",
        _ => $"{_bytes} of {settings.QueueBytes} bytes are in use (storage.queue-bytes); {Largest()}",
    };

    /// <summary>Describes a queue that has nearly reached one of its quotas; null if there is none.</summary>
    public string? FindShortage()
    {
        Settle();
        foreach (((To from, To to), long bytes) in _queues)
        {
            long margin = (long)(bytes / NearlyFull) - bytes;
            if (margin > Free || !HasShare(from, to, Free - (2 * margin)) || FindFixedLimit(from, to, margin) != Limit.None)
                return $"{bytes} bytes of durable messages from {describe(from)} wait for {describe(to)}, which is close to their quota";
        }

        return null;
    }

    private static void Count<TKey>(Dictionary<TKey, long> counts, TKey key, long size)
        where TKey : notnull
    {
        if ((CollectionsMarshal.GetValueRefOrAddDefault(counts, key, out _) += size) == 0)
            counts.Remove(key);
    }

    private void CountShares(PeerId from, To to, long size)
    {
        Count(_queues, (from, to), size);
        Count(_senders, from, size);
        Count(_addressees, to, size);
    }

    private void Settle()
    {
        _unsettled.ForEach(meter => meter.Settle());
        _unsettled.Clear();
    }

    // The usual case, which needs no lookup: below half of the quota, every queue is smaller than the free space.
    private bool IsFarFromLimits(long size) =>
        settings is { QueueAddresseeBytes: 0, QueueSenderBytes: 0 } && _bytes + Math.Max(size, 0) < settings.QueueBytes / 2;

    private Limit FindLimit(To from, To to, long size)
    {
        Settle();
        Limit limit = FindFixedLimit(from, to, size);
        if (limit != Limit.None)
            return limit;
        if (size > Free)
            return Limit.Total;
        return HasShare(from, to, Free) ? Limit.None : Limit.Share;
    }

    private Limit FindFixedLimit(To from, To to, long size)
    {
        if (settings.QueueAddresseeBytes > 0 && _addressees.GetValueOrDefault(to) + size > settings.QueueAddresseeBytes)
            return Limit.Addressee;
        if (settings.QueueSenderBytes > 0 && _senders.GetValueOrDefault(from) + size > settings.QueueSenderBytes)
            return Limit.Sender;
        return Limit.None;
    }

    // At a custodian, all queues of one sender or one addressee together may use twice the free space.
    private bool HasShare(To from, To to, long free)
    {
        long queue = _queues.GetValueOrDefault((from, to));
        if (queue <= settings.QueueBytes / ShortDivisor)
            return true;
        bool mayGrow = queue < free && free > settings.QueueBytes / ReserveDivisor;
        return mayGrow && (!IsShared || Math.Max(_senders[from], _addressees[to]) < 2 * free);
    }

    private string Largest() => _addressees.Count == 0 ? "the message alone exceeds it" : "the most waits for " + string.Join(
        ", ", _addressees.OrderByDescending(queue => queue.Value).Take(3).Select(queue => $"{describe(queue.Key)} ({queue.Value} bytes)"));

    /// <summary>Counts for one queue. Its share is updated only when a limit is near or a report is due.</summary>
    public sealed class Meter(QueueQuota quota, PeerId from, To to)
    {
        private long? _change;

        public void Count(long size)
        {
            quota._bytes += size;
            if (_change is null)
                quota._unsettled.Add(this);
            _change = (_change ?? 0) + size;
        }

        internal void Settle()
        {
            quota.CountShares(from, to, _change!.Value);
            _change = null;
        }
    }

    private enum Limit
    {
        None,
        Addressee,
        Sender,
        Share,
        Total,
    }
}
