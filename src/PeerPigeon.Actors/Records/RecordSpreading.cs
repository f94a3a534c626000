using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Records;

/// <summary>
/// Sends a newly written record to its holders, and detects holders with a later record that the lookup and our clock did not reveal.
/// </summary>
internal sealed class RecordSpreading(DhtRequests requests, DhtShards shards, RecordValidator checks, ReceivedRecords received)
{
    /// <summary>Sends the record to the nearest members that answered a lookup, moving on to the next ones if they reject it.</summary>
    public void Spread(DhtRecord record, Lookup lookup, Action<SpreadResult> done) => Spread(record, lookup.Nearest(2 * DhtSettings.Replicas), done);

    /// <summary>Sends the record to these members until enough hold it, none are left, or another publisher's later record is found.</summary>
    public void Spread(DhtRecord record, ImmutableArray<PeerId> nearest, Action<SpreadResult> done) =>
        Advance(new Round(record, record.Encode(), nearest, done));

    private void Advance(Round round)
    {
        while (round.Later is null && round.Held + round.Asked < DhtSettings.Replicas && round.Next < round.Nearest.Length)
        {
            PeerId peer = round.Nearest[round.Next++];
            if (peer.SameBytes(round.Record.Publisher))
                continue;
            round.Asked++;
            requests.Ask(
                peer,
                number => new RecordMessage.Store(number, [round.Json]),
                answer =>
                {
                    round.Asked--;
                    OnAnswer(round, peer, answer);
                    Advance(round);
                },
                failed: () =>
                {
                    round.Asked--;
                    round.Shortfall.Unanswered();
                    Advance(round);
                });
        }

        if (round.Asked == 0)
            round.Done(new SpreadResult(round.Held, round.Ahead, round.Later, round.Shortfall));
    }

    private void OnAnswer(Round round, PeerId peer, DhtResponse answer)
    {
        if (answer.Message is not RecordMessage.Stored stored)
        {
            round.Shortfall.Refused("");
            return;
        }

        switch (stored)
        {
            case { Kept: [0] }:
                round.Held++;
                shards.OnHeldBy(peer, round.Record);
                break;
            case { Records: [var instead] }:
                round.Shortfall.Refused("");
                OnCompetingRecord(round, instead);
                break;
            default:
                round.Shortfall.Refused(stored.Causes is [var cause] ? cause : "");
                break;
        }

        if (!stored.Records.IsEmpty)
            received.TakeBetter(stored.Records, peer, answer.Originator);
    }

    // A member's competing record is judged by the same rules as the local one. Our own later write is no conflict: the application knows of it.
    private void OnCompetingRecord(Round round, RawJson instead)
    {
        DhtRecord record = round.Record;
        if (!DhtRecord.TryRead(instead, out DhtRecord? other, out _) || !other.Key.Equals(record.Key) || other.Publisher.SameBytes(record.Publisher))
            return;
        RecordVerdict verdict = checks.Compare(other, record);
        if (verdict == RecordVerdict.Accept)
            round.Later = other;
        else if (verdict == RecordVerdict.TooFarAhead)
            round.Ahead++;
    }

    private sealed record Round(DhtRecord Record, RawJson Json, ImmutableArray<PeerId> Nearest, Action<SpreadResult> Done)
    {
        /// <summary>The index of the next member in <see cref="Nearest"/> to send to.</summary>
        public int Next { get; set; }

        public int Asked { get; set; }

        public int Held { get; set; }

        public int Ahead { get; set; }

        public DhtRecord? Later { get; set; }

        public StoreShortfall Shortfall { get; } = new();
    }
}
