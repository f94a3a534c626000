using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Sends a record to its holders. Some of them may have a later one, which neither the walk nor our clock had shown.</summary>
internal sealed class RecordSpreading(DhtRequests requests, DhtShards shards, RecordChecks checks, ReceivedRecords received)
{
    /// <summary>Sends it to the nearest of those who answered a look-up, and to the next ones where those do not take it.</summary>
    public void Spread(DhtRecord record, Lookup lookup, Action<SpreadResult> done) => Spread(record, lookup.Nearest(2 * DhtSettings.Replicas), done);

    /// <summary>Sends it to these, until enough of them hold it, or nobody is left, or somebody else's later one is known.</summary>
    public void Spread(DhtRecord record, ImmutableArray<PeerId> nearest, Action<SpreadResult> done) =>
        Go(new(record, record.Encode(), nearest, done));

    private void Go(Round round)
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
                    Go(round);
                },
                failed: () =>
                {
                    round.Asked--;
                    round.Shortfall.Unanswered();
                    Go(round);
                });
        }

        if (round.Asked == 0)
            round.Done(new(round.Held, round.Ahead, round.Later, round.Shortfall));
    }

    private void OnAnswer(Round round, PeerId peer, DhtAnswer answer)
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
                OnInstead(round, instead);
                break;
            default:
                round.Shortfall.Refused(stored.Causes is [var cause] ? cause : "");
                break;
        }

        if (!stored.Records.IsEmpty)
            received.TakeBetter(stored.Records, peer, answer.Maker);
    }

    // What a member holds instead counts by the same rules as ours. Of our own later write, the application knows.
    private void OnInstead(Round round, RawJson instead)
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
        /// <summary>The first of <see cref="Nearest"/> that was not sent it.</summary>
        public int Next { get; set; }

        public int Asked { get; set; }

        public int Held { get; set; }

        public int Ahead { get; set; }

        public DhtRecord? Later { get; set; }

        public StoreShortfall Shortfall { get; } = new();
    }
}
