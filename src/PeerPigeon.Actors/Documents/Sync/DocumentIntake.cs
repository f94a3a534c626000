using Akka.Event;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>Judges what other members have written, and takes it.</summary>
/// <param name="mesh">Checks signatures, and counts.</param>
/// <param name="book">The documents.</param>
/// <param name="pending">Hears what others have.</param>
/// <param name="isUnwanted">Whether an entry is one that this peer lets go anyway.</param>
/// <param name="clocks">Hears of entries from the future.</param>
/// <param name="log">Hears that something does not fit; once an hour.</param>
/// <param name="clock">The time.</param>
internal sealed class DocumentIntake(
    MeshContext mesh, DocumentBook book, PendingEntries pending, Func<EntryHead, bool> isUnwanted, ClockWarnings clocks, ILoggingAdapter log,
    IActorClock clock)
{
    private static readonly TimeSpan SayFullEvery = TimeSpan.FromHours(1);

    private DateTimeOffset _saidFull = DateTimeOffset.MinValue;

    /// <summary>Who may write what.</summary>
    public DocumentRules Rules { get; } = new(book.Network) { MaxValueBytes = (int)mesh.Settings.Documents.ValueBytes };

    /// <summary>Takes those entries of a message that are news.</summary>
    /// <returns>How many.</returns>
    public int Take(DocumentMessage message)
    {
        var taken = 0;
        // Version 0.2.0 orders by time alone, so what it refuses for its time is refused from it too.
        DocumentRules rules = message.IsCausal ? Rules with { MaxAhead = TimeSpan.MaxValue } : Rules;
        foreach (RawJson json in message.Entries.Concat(message.More))
        {
            if (!DocumentEntry.TryRead(json, out DocumentEntry? entry, out _)
                || (EntryHead.Of(new(entry, RecordProof.Unsigned)) is var head && !DocumentReplica.IsWellFormed(head, entry.Key)))
                mesh.Counters.Drop(DropReason.DhtMalformed);
            else if (IsNews(head) && Take(head, entry, rules))
                taken++;
        }

        if (taken > 0)
            book.Abandon(static _ => false);
        return taken;
    }

    // A signature is not checked for what is known, or loses anyway.
    private bool IsNews(EntryHead head)
    {
        pending.OnShared(book.Table.At(head.Place).Where(held => held.Id == head.Id));
        return !isUnwanted(head) && book.Replica.Replaces(head) is not null && book.Wants(head);
    }

    private bool Take(EntryHead head, DocumentEntry entry, DocumentRules rules)
    {
        head.Entry = new(entry, mesh.Ports.Verifier.Prove(entry));
        RecordVerdict verdict = rules.Judge(head.Entry, held: null, clock.Now);
        if (verdict == RecordVerdict.Accept)
            verdict = book.Take(head, clock.Now);
        if (verdict != RecordVerdict.Accept)
            mesh.Counters.Documents.Refuse(verdict);
        if (verdict == RecordVerdict.TooFarAhead)
            clocks.Compare(head.Writer, head.Time);
        if (verdict == RecordVerdict.Full && clock.Now - _saidFull >= SayFullEvery)
        {
            _saidFull = clock.Now;
            MeshLog.DocumentsFull.To(log);
        }

        return verdict == RecordVerdict.Accept;
    }
}
