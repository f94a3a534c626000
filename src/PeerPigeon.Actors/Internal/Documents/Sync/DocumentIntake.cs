using Akka.Event;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>Validates and stores entries received from other members.</summary>
/// <param name="mesh">Checks signatures, and counts.</param>
/// <param name="table">The documents.</param>
/// <param name="pending">Is notified of the versions that other members have.</param>
/// <param name="isUnwanted">Whether this peer would drop an entry anyway.</param>
/// <param name="clocks">Is notified of entries with future timestamps.</param>
/// <param name="log">Gets a warning, at most once an hour, when the store is full.</param>
/// <param name="clock">The clock.</param>
internal sealed class DocumentIntake(
    MeshContext mesh, DocumentTable table, PendingEntries pending, Func<EntryHead, bool> isUnwanted, ClockWarnings clocks, ILoggingAdapter log,
    IActorClock clock)
{
    private static readonly TimeSpan FullWarningInterval = TimeSpan.FromHours(1);

    private DateTimeOffset _lastFullWarning = DateTimeOffset.MinValue;

    /// <summary>The rules that validate entries.</summary>
    public DocumentRules Rules { get; } = new(table.Network) { MaxValueBytes = (int)mesh.Settings.Documents.ValueBytes };

    /// <summary>Stores the new entries of a message.</summary>
    /// <returns>The number of entries stored.</returns>
    public int Take(DocumentMessage message)
    {
        var taken = 0;
        // Version 0.2.0 orders only by time, so apply its limit on future timestamps to its messages.
        DocumentRules rules = message.IsCausal ? Rules with { MaxAhead = TimeSpan.MaxValue } : Rules;
        foreach (RawJson json in message.Entries.Concat(message.More))
        {
            if (!DocumentEntry.TryRead(json, out DocumentEntry? entry, out _)
                || (EntryHead.Of(new(entry, RecordProof.Unsigned)) is var head && !DocumentReplica.IsWellFormed(head, entry.Key)))
                mesh.Counters.Drop(DropReason.DhtMalformed);
            else if (IsNew(head) && Take(head, entry, rules))
                taken++;
        }

        if (taken > 0)
            table.Abandon(static _ => false);
        return taken;
    }

    // Avoids verifying the signature of an entry that is already stored or would lose.
    private bool IsNew(EntryHead head)
    {
        pending.OnShared(table.Entries.At(head.Place).Where(held => held.Id == head.Id));
        return !isUnwanted(head) && table.Replica.Replaces(head) is not null && table.Wants(head);
    }

    private bool Take(EntryHead head, DocumentEntry entry, DocumentRules rules)
    {
        head.Entry = new(entry, mesh.Ports.Verifier.Prove(entry));
        RecordVerdict verdict = rules.Judge(head.Entry, held: null, clock.Now);
        if (verdict == RecordVerdict.Accept)
            verdict = table.Take(head, clock.Now);
        if (verdict != RecordVerdict.Accept)
            mesh.Counters.Documents.Refuse(verdict);
        if (verdict == RecordVerdict.TooFarAhead)
            clocks.Compare(head.Writer, head.Time);
        if (verdict == RecordVerdict.Full && clock.Now - _lastFullWarning >= FullWarningInterval)
        {
            _lastFullWarning = clock.Now;
            MeshLog.DocumentsFull.To(log);
        }

        return verdict == RecordVerdict.Accept;
    }
}
