using PeerPigeon.Actors.Internal.Base.Queues;
using PeerPigeon.Actors.Internal.Features.Durable;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Compatibility.V030.QueueDocumentProtocol;

namespace PeerPigeon.Actors.Compatibility.V030;

/// <summary>Restores the order of the messages that arrive from one sender as documents, and passes them to the inbox.</summary>
/// <param name="receipts">Writes receipts.</param>
/// <param name="inbox">Delivers the messages.</param>
internal sealed class V030Sender(QueueContext context, QueueStore store, V030Inbox receipts, DurableInbox inbox, PeerId sender)
{
    // A message that this many comparisons with its sender did not bring is lost, for example because the sender was restored from a backup.
    private const int ComparisonsUntilLost = 6;

    private static readonly TimeSpan CatchUpPoll = TimeSpan.FromMilliseconds(250);

    private readonly SortedSet<DurableId> _waiting = new(DurableId.BySequence);
    private readonly SenderClock _clock = new(context, sender);
    private (DurableId Id, int Missing, long Since)? _gap;
    private long _comparisons;
    private bool _isReading, _wasWoken;

    public bool IsEmpty => _waiting.Count == 0;

    public void Set(QueueKey key, bool isWaiting)
    {
        if (isWaiting)
            _waiting.Add(key.Id);
        else
            _waiting.Remove(key.Id);
        WakeAfter(TimeSpan.Zero);
    }

    public void OnClock(long time)
    {
        _clock.OnReport(time);
        WakeAfter(TimeSpan.Zero);
    }

    public void OnCompared() => _comparisons++;

    private void WakeAfter(TimeSpan delay) => context.Clock.Once(this, delay, ReadNext);

    private void ReadNext()
    {
        _wasWoken = _isReading;
        if (_isReading || IsEmpty)
            return;
        if (context.IsCatchingUp || _waiting.FirstOrDefault(IsDecidable) is not { } id)
        {
            WakeAfter(context.IsCatchingUp ? CatchUpPoll : QueueStore.RetryDelay);
            return;
        }

        _isReading = true;
        store.Read(new QueueKey(sender, context.Self, id), withContent: true, found => OnRead(id, found));
    }

    private void OnRead(DurableId id, Snapshot? found)
    {
        _isReading = false;
        bool isStillNext = _waiting.FirstOrDefault(IsDecidable) == id;
        bool hasPassed = isStillNext && found is not null && TryPass(found);
        if (hasPassed)
            _waiting.Remove(id);
        if (hasPassed || _wasWoken || !isStillNext)
            ReadNext();
        else if (!context.Clock.IsRunning(this))
            WakeAfter(QueueStore.RetryDelay);
    }

    // A receipt is final, and this peer's clock may be ahead. A message that has expired only by that clock is skipped until its sender reports.
    private bool IsDecidable(DurableId id) => _clock.IsReported || _clock.HasExpired(id) != true;

    private bool TryPass(Snapshot found)
    {
        QueueKey key = found.Key;
        ItemKey item = V030Inbox.ItemOf(key);
        if (!found.HasContent || inbox.Knows(item))
            return true;
        if (_clock.HasExpired(key.Id) is not { } hasExpired)
            return AskSender();
        if (hasExpired || !context.Mesh.HasState)
        {
            receipts.WriteReceipt(key, hasExpired ? MeshErrors.Expired : MeshErrors.NoState);
            return true;
        }

        if (found.Content is not { } stored)
        {
            context.Warn(key.Id, $"it came from {context.View.LabelOf(sender)}, and cannot be decrypted or is malformed");
            receipts.WriteReceipt(key, MeshErrors.BadContent);
            return true;
        }

        if (HasGap(found, stored.Predecessors))
            return !found.IsStoreFull && AskSender();
        MessageContent content = new(key.Id, stored.Envelope.FromName, stored.Envelope.Payload);
        byte[] body = context.Cipher.Seal(item, stored.OtherKey, content.Encode().Span);
        if (context.Journal.Fault is not null || !inbox.Quota.Allows(sender, item.To, body.Length + QueueQuota.Overhead))
            return false;
        long deadline = _clock.ExpiryOf(key.Id) - context.ClockStep;
        inbox.Intake.Add(item, content, body, deadline, onRefused: () => store.ReviewLater(key)).IsDocument = true;
        return true;
    }

    private bool HasGap(Snapshot message, IEnumerable<Snapshot> predecessors)
    {
        Snapshot[] missing =
        [
            .. predecessors.Where(earlier => earlier is { Failure: null, HasReceipt: false, IsDeleted: false })
                .Where(earlier => !inbox.Knows(V030Inbox.ItemOf(earlier.Key)) && _clock.HasExpired(earlier.Key.Id) != true),
        ];
        if (missing.Length == 0)
            return false;
        bool isSameGap = _gap?.Id == message.Key.Id && _gap?.Missing == missing.Length;
        bool mayClose = message.IsStoreFull || Array.Exists(missing, earlier => earlier.IsArriving || earlier.IsStored);
        if (!isSameGap || mayClose)
            _gap = (message.Key.Id, missing.Length, _comparisons);
        if (_comparisons - _gap!.Value.Since < ComparisonsUntilLost)
            return true;
        foreach (Snapshot lost in missing)
            context.Warn(lost.Key.Id, $"its sender {sender} no longer has it, so later messages go ahead");
        return false;
    }

    /// <returns>False, because the message has to wait.</returns>
    private bool AskSender()
    {
        if (_clock.IsSenderPresent)
            store.Ask(new Compare(sender), static _ => { });
        return false;
    }
}
