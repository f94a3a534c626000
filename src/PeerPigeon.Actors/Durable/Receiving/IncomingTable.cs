using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Indexes, counts and expires the messages that wait for this peer, and keeps only a window of each topic in memory.</summary>
/// <remarks>The first message of each sender and topic is always in memory, so the order of delivery does not depend on the window.</remarks>
/// <param name="context">The shared components.</param>
/// <param name="describe">Names a sender.</param>
/// <param name="newSender">Makes the inbox of a sender.</param>
/// <param name="expire">Removes a message at its deadline.</param>
internal sealed class IncomingTable(
    QueueContext context, Func<To, string> describe, Func<PeerId, SenderInbox> newSender, Action<IncomingMessage> expire)
{
    private readonly Dictionary<ItemKey, IncomingMessage> _window = [];
    private readonly Dictionary<PeerIdentity, SenderInbox> _senders = [];

    /// <summary>Counts the messages whose content is here.</summary>
    public QueueQuota Quota { get; } = new(context.Settings, describe);

    /// <summary>Counts the deferred messages.</summary>
    public QueueQuota DeferredQuota { get; } = new(context.Settings, describe);

    public DepthCounter Depths { get; } = new();

    public BacklogMemory Memory { get; } = new(context, MemoryUse.Inbox);

    /// <summary>The bytes that are stored in the reserve of a full disk.</summary>
    public long ReserveBytes { get; private set; }

    public IReadOnlyDictionary<PeerIdentity, SenderInbox> Senders => _senders;

    public IReadOnlyCollection<IncomingMessage> InMemory => _window.Values;

    public IncomingMessage? Find(ItemKey key) => _window.GetValueOrDefault(key) ?? _senders.GetValueOrDefault(key.From)?.Tails.Find(key);

    public SenderInbox Add(IncomingMessage message)
    {
        if (!_senders.TryGetValue(message.Key.From, out SenderInbox? sender))
        {
            sender = newSender(message.Key.From);
            _senders[message.Key.From] = sender;
        }

        Count(message, 1);
        Index(sender, message);
        return sender;
    }

    /// <summary>Spills a message that is on the disk, if it is beyond the window and its row describes it fully.</summary>
    public void SpillIfBeyondWindow(IncomingMessage message)
    {
        if (message is not { IsRemoved: false, IsDeferred: false, UsesReserve: false, Attempts: 0, IsPaused: false, IsCancelled: false })
            return;
        SenderInbox sender = _senders[message.Key.From];
        string topic = message.Topic;
        bool isBeyond = sender.Tails.FirstOf(topic) < message.Position || !context.HasWindowRoom(_window.Count - 1, sender.CountOf(topic) - 1);
        if (!isBeyond || sender.FirstOf(topic) == message)
            return;
        Unindex(sender, message);
        sender.Tails.Add(message);
    }

    /// <summary>Forgets a message, but keeps its row.</summary>
    /// <returns>False if that has happened before.</returns>
    public bool Remove(IncomingMessage message)
    {
        if (message.IsRemoved)
            return false;
        message.IsRemoved = true;
        Count(message, -1);
        SenderInbox sender = _senders[message.Key.From];
        string topic = message.Topic;
        if (message.IsSpilled)
            sender.Tails.Remove(message);
        else
            Unindex(sender, message);
        while (sender.Tails.FirstOf(topic) is { } first
            && (context.HasWindowRoom(_window.Count, sender.CountOf(topic)) || first < sender.FirstOf(topic)!.Position))
            Index(sender, sender.Tails.TakeFirst(topic));
        sender.Wake();
        if (sender.Messages.Count == 0)
            _senders.Remove(message.Key.From);
        return true;
    }

    /// <summary>Forgets a message and deletes its row, so that another copy would be accepted.</summary>
    public void Delete(IncomingMessage message)
    {
        if (Remove(message))
            context.Journal.Delete(message.Row, hasBody: true);
    }

    /// <summary>Call it after a change of the deadline or of the custodians.</summary>
    public void OnChanged(IncomingMessage message)
    {
        if (!message.IsSpilled)
        {
            Schedule(message);
            return;
        }

        InboxTails tails = _senders[message.Key.From].Tails;
        tails.Remove(message);
        tails.Add(message);
    }

    /// <summary>Gives a deferred message its content or, without a size, defers it again.</summary>
    public void SetContent(IncomingMessage message, int? bytes, bool usesReserve)
    {
        Count(message, -1);
        message.IsDeferred = bytes is null;
        message.Size = (bytes ?? 0) + QueueQuota.Overhead;
        message.UsesReserve = usesReserve;
        message.Attempts = 0;
        Count(message, 1);
        _senders[message.Key.From].OnContentChanged(message);
    }

    private void Index(SenderInbox sender, IncomingMessage message)
    {
        _window.Add(message.Key, message);
        Depths.Index(message.Key.From, message.Row, message.StoredAt);
        Schedule(message);
        sender.Add(message);
    }

    private void Unindex(SenderInbox sender, IncomingMessage message)
    {
        _window.Remove(message.Key);
        message.Opened = null;
        Depths.Unindex(message.Key.From, message.Row, message.StoredAt);
        context.SteadyDeadlines.Cancel(message.Timer);
        sender.Remove(message);
    }

    private void Schedule(IncomingMessage message)
    {
        context.SteadyDeadlines.Cancel(message.Timer);
        message.Timer = context.SteadyDeadlines.Add(message.Deadline, () => expire(message));
    }

    private void Count(IncomingMessage message, int sign)
    {
        ReserveBytes += message.UsesReserve ? sign * message.Size : 0;
        (message.IsDeferred ? DeferredQuota : Quota).Count(message.Key.From, message.Key.To, sign * message.Size);
        if (message.IsDeferred)
            _senders[message.Key.From].Requests.Deferred += sign;
        Depths.Count(message.Key.From, sign * message.Size);
        Memory.Count(sign);
    }
}
