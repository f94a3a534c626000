using System.Buffers;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Stores the items that only pass through this peer: those that it keeps as a custodian, and its own notices.</summary>
internal sealed class HeldItems
{
    private const int MaxNoticeBytes = 8 * 1024;

    private static readonly TimeSpan BatchDelay = TimeSpan.FromMilliseconds(10);

    private readonly QueueContext _context;
    private readonly Forwarder _forwarder;
    private readonly Dictionary<ItemKey, Held> _items = [];
    private readonly List<Held> _stored = [];      // on the disk, but not forwarded yet
    private readonly QueueQuota _notices;

    public HeldItems(QueueContext context, Forwarder forwarder, Func<To, string> describe)
    {
        (_context, _forwarder) = (context, forwarder);
        (Quota, _notices) = (new(context.Settings, describe) { IsShared = true }, new(context.Settings, describe));
        forwarder.Done += (item, _) => Remove(item as Held);
        forwarder.HandedOver += item => Remove(item as Held);
        forwarder.Damaged += item => Remove(item as Held);
    }

    public QueueQuota Quota { get; }

    public DepthCounter Depths { get; } = new();

    public bool Contains(ItemKey key) => _items.ContainsKey(key);

    public bool Load(long row, ref BinaryFieldReader fields)
    {
        Held item = new(ItemKey.Read(ref fields), row, fields.ReadNumber(), fields.ReadCount())
        {
            StoredAt = fields.ReadNumber(), Body = fields.ReadBlock() is { IsEmpty: false } body ? body.ToArray() : null, IsOld = true,
        };
        if (fields.HasFailed || Contains(item.Key))
            return false;
        item.Deadline = _context.Reload(item.Deadline, item.Key.Kind == ItemKind.Receipt ? item.Key.Id.RetainedUntil : item.Key.Id.Expires);
        Track(item);
        _forwarder.Add(item);
        return true;
    }

    /// <summary>Adds a notice of this peer. Without room it is left out, and the other end learns the outcome when they meet.</summary>
    /// <param name="key">Its key.</param>
    /// <param name="publicKey">The key of its addressee.</param>
    /// <param name="content">Its content.</param>
    /// <param name="deadline">When it expires, in <see cref="QueueContext.Steady"/> time.</param>
    /// <param name="expectsMore">Whether others will follow at once, so that it waits a moment to share their packet.</param>
    public void AddNotice(ItemKey key, string publicKey, ReadOnlySpan<byte> content, long deadline, bool expectsMore = false)
    {
        if (!_context.IsAmongMembers(key))
            return;
        byte[] body = _context.Cipher.Seal(key, publicKey, content);
        if (!Contains(key) && _notices.Allows(key.From, key.To, body.Length + QueueQuota.Overhead))
            Add(key, body, deadline, mayBeRefused: false, expectsMore);
    }

    /// <summary>Answers an offer to keep an item for another member.</summary>
    public OfferAnswer OnOffer(PeerId member, QueuePacket.Offer offer, long deadline)
    {
        ItemKey key = offer.Key;
        if (_items.TryGetValue(key, out Held? known) && member == key.From)
            known.Deadline = Math.Max(known.Deadline, deadline);
        if (IsStored(key))
            return OfferAnswer.Stored;
        int size = offer.Body.IsEmpty ? offer.Size : offer.Body.Length + QueueQuota.Overhead;
        if (!_context.Mesh.HasState || _context.Members.IsLeaf || key.From == _context.Self || (key.IsNotice && size > MaxNoticeBytes)
            || !QuotaOf(key).Allows(key.From, key.To, size))
            return OfferAnswer.Full;
        if (offer.Body.IsEmpty)
            return OfferAnswer.Wanted;
        if (member != key.From && !_context.Cipher.IsSignedByAuthor(key, offer.Body))
            return OfferAnswer.Full;
        Add(key, offer.Body.ToArray(), deadline, mayBeRefused: true);
        if (key.Kind == ItemKind.Cancellation)
            Remove(_items.GetValueOrDefault(key with { Kind = ItemKind.Message }));
        return OfferAnswer.Stored;
    }

    /// <summary>Whether an item is here, or is a message that is known to be cancelled.</summary>
    public bool IsStored(ItemKey key) => Contains(key) || (!key.IsNotice && Contains(key with { Kind = ItemKind.Cancellation }));

    public void OnRelease(PeerId member, ItemKey key)
    {
        if (key.From != _context.Self && (member == key.From || member == key.To))
            Remove(_items.GetValueOrDefault(key));
    }

    public void DropFrom(PeerId sender) => Array.ForEach([.. _items.Values.Where(item => item.Key.From == sender)], Remove);

    public void DropOf(Func<PeerId, bool> isEnd) =>
        Array.ForEach([.. _items.Values.Where(item => isEnd(item.Key.From) || isEnd(item.Key.To))], Remove);

    private QueueQuota QuotaOf(ItemKey key) => key.IsNotice ? _notices : Quota;

    private void Add(ItemKey key, byte[] body, long deadline, bool mayBeRefused, bool expectsMore = false)
    {
        Held item = new(key, _context.Journal.NewRow(), deadline, body.Length + QueueQuota.Overhead)
        {
            StoredAt = _context.Now, Body = key.IsNotice ? body : null, WasSent = key.From != _context.Self,
        };
        Track(item);
        _context.Journal.Add(item, key.IsNotice ? null : body, mayBeRefused ? _ => Remove(item) : null);
        _context.Journal.AfterCommit(() =>
        {
            _stored.Add(item);
            if (!expectsMore)
                ForwardStored();
            else if (_stored.Count == 1)
                _context.Clock.Once(this, BatchDelay, ForwardStored);
        });
    }

    private void ForwardStored()
    {
        foreach (Held item in _stored.Where(item => _items.GetValueOrDefault(item.Key) == item))
            _forwarder.Add(item);
        _stored.Clear();
    }

    private void Track(Held item)
    {
        _items.Add(item.Key, item);
        Count(item, 1);
        Schedule(item);
    }

    private void Schedule(Held item) => item.Timer = _context.SteadyDeadlines.Add(item.Deadline, () =>
    {
        if (item.Deadline > item.Timer!.At)
            Schedule(item);
        else
            Remove(item);
    });

    private void Remove(Held? item)
    {
        if (item is null || _items.GetValueOrDefault(item.Key) != item)
            return;
        _items.Remove(item.Key);
        Count(item, -1);
        _context.SteadyDeadlines.Cancel(item.Timer);
        _context.Journal.Delete(item.Row, hasBody: !item.Key.IsNotice);
        _forwarder.Remove(item, releases: false);
    }

    private void Count(Held item, int sign)
    {
        QuotaOf(item.Key).Count(item.Key.From, item.Key.To, sign * item.Size);
        if (!item.Key.IsNotice)
            Depths.Count(item.Key.To, item.Row, item.StoredAt, sign * item.Size);
    }

    private sealed class Held(ItemKey key, long row, long deadline, int size) : QueueItem(key, row, deadline, size), IJournaled
    {
        public RowKind Kind => RowKind.Held;

        public long StoredAt { get; init; }

        public Deadline? Timer { get; set; }

        public override long TimeLeft(QueueContext context) => Deadline - context.Steady;

        public void Write(ArrayBufferWriter<byte> output)
        {
            Key.Write(output);
            output.WriteNumber(Deadline);
            output.WriteNumber(Size);
            output.WriteNumber(StoredAt);
            output.WriteBlock(Body);
        }
    }
}
