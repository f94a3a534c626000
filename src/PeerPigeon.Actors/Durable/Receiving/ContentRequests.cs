using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Asks one sender and its custodians for the content of deferred messages, once their topic is no longer blocked.</summary>
internal sealed class ContentRequests(QueueContext context, DurableInbox inbox, DeliveryOrder order, PeerId sender)
{
    private const int MaxUnanswered = 10;

    // A request restarts the transfer, so none is sent while content is on its way. The largest message takes that long on a slow line.
    private static readonly TimeSpan TransferTime = TimeSpan.FromMinutes(10), OfferInterval = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan RequestInterval = TimeSpan.FromMinutes(1);

    private readonly HashSet<PeerIdentity> _holders = [];
    private MonotonicTime? _wantedAt;

    /// <summary>The number of deferred messages.</summary>
    public int Deferred { get; set; }

    private MonotonicTime Now => context.Clock.Now;

    /// <summary>A holder has offered a deferred message, and is asked for its content.</summary>
    public void OnWanted(IncomingMessage message)
    {
        _wantedAt = Now;
        message.WantedAt = Now;
        message.Requests = 0;
    }

    /// <returns>When to try again; null if the message has been dropped.</returns>
    public TimeSpan? Request(IncomingMessage message)
    {
        if (Now - message.WantedAt < TransferTime)
            return RequestInterval;
        if (Now - _wantedAt < OfferInterval)
            return OfferInterval;
        bool isSenderPresent = context.Members.IsPresent(sender);
        if (isSenderPresent)
            message.Requests++;
        if (isSenderPresent && message.Requests > MaxUnanswered)
        {
            // Without an outcome, so a copy that turns up later is still accepted.
            context.Warn(message.Key.Id, $"its sender {context.View.LabelOf(sender)} no longer has it, so later messages go ahead");
            Array.ForEach([.. order.Of(message.Topic).TakeWhile(one => one.IsDeferred && !(Now - one.WantedAt < TransferTime))], inbox.Remove);
            return null;
        }

        _holders.UnionWith(message.Custodians.Append(sender).Where(context.Members.IsPresent).Select(holder => (PeerIdentity)holder));
        context.Clock.Once(this, TimeSpan.Zero, Send);      // one request serves all topics
        return RequestInterval;
    }

    private void Send()
    {
        // The sender's cancellation may have been lost.
        if (_holders.Contains(sender))
        {
            IEnumerable<IncomingMessage> deferred = order.All.Where(message => message.IsDeferred).Take(QueuePacket.MaxIds);
            context.Send(sender, new QueuePacket.Query([.. deferred.Select(message => message.Key.Id)]));
        }

        foreach (PeerId holder in _holders.Select(holder => holder.Id))
            context.Send(holder, new QueuePacket.Resend());
        _holders.Clear();
    }
}
