using System.Buffers;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Tells senders the outcomes of their messages.</summary>
/// <remarks>
/// A success is reported over the session while the sender is present. It becomes a stored receipt, which custodians can carry, only if the
/// sender does not confirm the report. Until then the message's row stays, marked as handled, so that a restart makes the receipt again.
/// </remarks>
internal sealed class Receipts(QueueContext context, HeldItems held)
{
    private const int MaxReports = 8192;
    private static readonly TimeSpan ConfirmationTimeout = TimeSpan.FromSeconds(2);

    private readonly Dictionary<ItemKey, Receipt> _unconfirmed = [];
    private readonly Dictionary<PeerIdentity, Queue<Receipt>> _bySender = [];      // in the order of their reports
    private readonly Dictionary<PeerIdentity, List<Receipt>> _withheld = [];      // reports must not overtake stored receipts
    private readonly List<long> _confirmedRows = [];      // their deletion waits to share a commit

    /// <summary>Whether the outcome of a message is still on its way.</summary>
    public bool IsPending(ItemKey message) => _unconfirmed.ContainsKey(message) || held.Contains(KeyOf(message));

    /// <summary>Sends the outcome of a named message, after the changes so far have been committed.</summary>
    /// <param name="expectsMore">Whether others will follow at once.</param>
    public void Send(Receipt receipt, bool expectsMore)
    {
        DeleteConfirmed();
        PeerId sender = receipt.Message.From;
        if (receipt.Row is null || !MayReport(receipt))
        {
            if (_withheld.ContainsKey(sender))
                StoreUnconfirmed(sender);
            Store(receipt, expectsMore);
            return;
        }

        Track(receipt);
        if (held.HasReceiptsFor(sender))
        {
            _withheld.TryAdd(sender, []);
            _withheld[sender].Add(receipt);
        }
        else
        {
            context.Journal.AfterCommit(() => Report(receipt));
        }
    }

    /// <summary>The stored receipts for a sender have left.</summary>
    public void OnDrained(PeerId sender)
    {
        if (_withheld.Remove(sender, out List<Receipt>? withheld))
            context.Journal.AfterCommit(() => withheld.ForEach(Report));
    }

    public void OnConfirmed(PeerId sender, DurableId id)
    {
        if (!_unconfirmed.Remove(new ItemKey(sender, context.Self, id), out Receipt? receipt))
            return;

        receipt.IsConfirmed = true;
        if (receipt.Row is { } row)
            _confirmedRows.Add(row);

        Queue<Receipt> reports = _bySender[sender];
        while (reports.TryPeek(out Receipt? oldest) && oldest.IsConfirmed)
            reports.Dequeue();
    }

    /// <summary>Stores the receipts of all unconfirmed reports, because this peer is leaving.</summary>
    public void StoreUnconfirmed()
    {
        foreach (PeerIdentity sender in _bySender.Keys.ToArray())
            StoreUnconfirmed(sender.Id);
    }

    public void StoreUnconfirmed(PeerId sender)
    {
        if (!_bySender.Remove(sender, out Queue<Receipt>? reports))
            return;

        context.Clock.Cancel(reports);
        _withheld.Remove(sender);
        DeleteConfirmed();
        foreach (Receipt receipt in reports.Where(receipt => !receipt.IsConfirmed))
        {
            _unconfirmed.Remove(receipt.Message);
            Store(receipt, expectsMore: false);
        }
    }

    private static ItemKey KeyOf(ItemKey message) => new(message.To, message.From, message.Id, ItemKind.Receipt);

    private bool MayReport(Receipt receipt)
    {
        if (receipt.Outcome.State != QueueState.Handled || context.Endpoints.IsStopping)
            return false;

        // A message that was retried here may have a receipt of its failure, which the new one must replace.
        PeerId sender = receipt.Message.From;
        return (sender == context.Self || context.Members.IsListed(sender)) && _unconfirmed.Count < MaxReports && !IsPending(receipt.Message);
    }

    private void Track(Receipt receipt)
    {
        if (!_bySender.TryGetValue(receipt.Message.From, out Queue<Receipt>? reports))
        {
            reports = [];
            _bySender[receipt.Message.From] = reports;
            Watch(reports, receipt);
        }

        reports.Enqueue(receipt);
        _unconfirmed.Add(receipt.Message, receipt);
    }

    private void Report(Receipt receipt) =>
        context.Send(receipt.Message.From, new QueuePacket.Handled(receipt.Message.Id, receipt.MessageId, receipt.Outcome.Attempts));

    private void Watch(Queue<Receipt> reports, Receipt oldest) => context.Clock.Once(reports, ConfirmationTimeout, () =>
    {
        if (oldest.IsConfirmed && reports.TryPeek(out Receipt? next))
            Watch(reports, next);
        else
            StoreUnconfirmed(oldest.Message.From);
    });

    /// <summary>Stores a receipt, which custodians can carry.</summary>
    public void Store(Receipt receipt, bool expectsMore)
    {
        var content = new ArrayBufferWriter<byte>();
        receipt.MessageId.Write(content);
        receipt.Outcome.Write(content);
        held.AddNotice(KeyOf(receipt.Message), receipt.SenderKey, content.WrittenSpan, receipt.Deadline + DurableId.Retention, expectsMore);
        if (receipt.Row is { } row)
            context.Journal.Delete(row, hasBody: true);
    }

    private void DeleteConfirmed()
    {
        foreach (long row in _confirmedRows)
            context.Journal.Delete(row, hasBody: true);
        _confirmedRows.Clear();
    }
}

/// <summary>The outcome of a message, for its sender.</summary>
/// <param name="MessageId">The id that applications see.</param>
/// <param name="SenderKey">The public key of its sender.</param>
/// <param name="Outcome">How it has ended.</param>
/// <param name="Deadline">When the message expires, in <see cref="QueueContext.Steady"/> time.</param>
internal sealed record Receipt(ItemKey Message, DurableId MessageId, string SenderKey, Outcome Outcome, long Deadline)
{
    /// <summary>The row of the handled message, if it is still stored.</summary>
    public long? Row { get; init; }

    /// <summary>Whether the sender has committed the outcome.</summary>
    public bool IsConfirmed { get; set; }
}
