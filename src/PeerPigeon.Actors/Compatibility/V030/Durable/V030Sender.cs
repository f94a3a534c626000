using PeerPigeon.Actors.Internal.Base.Queues;
using PeerPigeon.Actors.Internal.Features.Durable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Compatibility.V030;

/// <summary>Restores the order of the messages that arrive from one sender as documents, and passes them to the inbox.</summary>
/// <param name="context">The shared components.</param>
/// <param name="store">The documents.</param>
/// <param name="receipts">Writes receipts.</param>
/// <param name="inbox">Delivers the messages.</param>
/// <param name="sender">The sender.</param>
/// <param name="compareWith">Fetches missing messages from the sender.</param>
internal sealed class V030Sender(
    QueueContext context, QueueStore store, V030Inbox receipts, DurableInbox inbox, PeerId sender, Action<PeerId> compareWith)
{
    // A message that this many comparisons with its sender did not bring is lost, for example because the sender was restored from a backup.
    private const int ComparisonsUntilLost = 6;

    private static readonly TimeSpan CatchUpPoll = TimeSpan.FromMilliseconds(250);

    private readonly SortedSet<DurableId> _waiting = new(DurableId.BySequence);
    private readonly SenderClock _clock = new(store, sender);
    private (DurableId Id, int Missing, long Since)? _gap;
    private long _comparisons;

    public bool IsEmpty => _waiting.Count == 0;

    public void Set(QueueKey key, bool isWaiting)
    {
        _ = isWaiting ? _waiting.Add(key.Id) : _waiting.Remove(key.Id);
        WakeAfter(TimeSpan.Zero);
    }

    public void OnClock(long time)
    {
        _clock.OnReport(time);
        WakeAfter(TimeSpan.Zero);
    }

    public void OnCompared() => _comparisons++;

    private void WakeAfter(TimeSpan delay) => context.Clock.Once(this, delay, () =>
    {
        try
        {
            while (!context.IsCatchingUp && _waiting.FirstOrDefault(IsDecidable) is { } id && TryPass(new(sender, store.Self, id)))
                _waiting.Remove(id);
        }
        catch (MeshException)
        {
            // The disk cannot be read at the moment.
        }

        if (!IsEmpty)
            WakeAfter(context.IsCatchingUp ? CatchUpPoll : QueueStore.RetryDelay);
    });

    // A receipt is final, and this peer's clock may be ahead. A message that has expired only by that clock is skipped until its sender reports.
    private bool IsDecidable(DurableId id) => _clock.IsReported || _clock.HasExpired(id) != true;

    private bool TryPass(QueueKey key)
    {
        ItemKey item = V030Inbox.ItemOf(key);
        if (store.Find(key) is not { IsPrivate: true } head || inbox.Knows(item))
            return true;
        if (_clock.HasExpired(key.Id) is not { } hasExpired)
            return AskSender();
        if (hasExpired || !context.Mesh.HasState)
        {
            receipts.WriteReceipt(key, hasExpired ? MeshErrors.Expired : MeshErrors.NoState);
            return true;
        }

        if (DurableEnvelope.Read(store.Read(head)) is not { } envelope || store.OtherKeyOf(key, head) is not { } publicKey)
        {
            context.Warn(key.Id, $"it came from {context.View.LabelOf(sender)}, and cannot be decrypted or is malformed");
            receipts.WriteReceipt(key, MeshErrors.BadContent);
            return true;
        }

        if (HasGap(key, envelope))
            return !store.IsFull && AskSender();
        MessageContent content = new(key.Id, envelope.FromName, envelope.Payload);
        byte[] body = context.Cipher.Seal(item, publicKey, content.Encode().Span);
        if (context.Journal.Fault is not null || !inbox.Quota.Allows(sender, item.To, body.Length + QueueQuota.Overhead))
            return false;
        inbox.Intake.Add(item, content, body, _clock.ExpiryOf(key.Id) - context.ClockStep, onRefused: () => receipts.SettleLater(key)).IsDocument = true;
        return true;
    }

    private bool HasGap(QueueKey message, DurableEnvelope envelope)
    {
        QueueKey[] missing =
        [
            .. envelope.After.Select(id => message with { Id = id }).Where(key => !inbox.Knows(V030Inbox.ItemOf(key))
                && store.Find(key) is not { IsPrivate: false } && store.Find(key.Receipt) is null && !store.IsDeleted(key)
                && _clock.HasExpired(key.Id) != true),
        ];
        if (missing.Length == 0)
            return false;
        if (_gap is not var (id, count, _) || id != message.Id || count != missing.Length || store.IsFull
            || Array.Exists(missing, key => store.IsArriving(key) || store.Find(key) is not null))
            _gap = (message.Id, missing.Length, _comparisons);
        if (_comparisons - _gap.Value.Since < ComparisonsUntilLost)
            return true;
        foreach (QueueKey lost in missing)
            context.Warn(lost.Id, $"its sender {sender} no longer has it, so later messages go ahead");
        return false;
    }

    /// <returns>False, because the message has to wait.</returns>
    private bool AskSender()
    {
        if (_clock.IsSenderPresent)
            compareWith(sender);
        return false;
    }
}
