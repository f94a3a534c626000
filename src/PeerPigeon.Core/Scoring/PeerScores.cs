using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>The reputation scores of one network's neighbours. They outlive links, so reconnecting does not reset a score.</summary>
/// <remarks>A score starts at 0, falls with each violation, rises slightly for each frame the peer delivers first, and decays over time.</remarks>
internal sealed class PeerScores(ScoringRules rules)
{
    private readonly SortedDictionary<PeerIdentity, Score> _records = [];

    /// <summary>Peers remembered.</summary>
    public int Count => _records.Count;

    /// <summary>The current score of a peer.</summary>
    public double PointsOf(PeerId peer, MonotonicTime now) => _records.TryGetValue(peer, out Score? record) ? record.Decayed(rules, now) : 0;

    /// <summary>Penalizes a peer. If the result is <see cref="Standing.Refused"/>, the caller closes its link.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="kind">The violation.</param>
    /// <param name="isOurs">Whether it is a native peer, which has stricter penalties than a legacy one.</param>
    /// <param name="times">The number of violations.</param>
    /// <param name="now">The time.</param>
    public Standing Charge(PeerId peer, Misbehaviour kind, bool isOurs, int times, MonotonicTime now)
    {
        double cost = (isOurs ? rules.Costs : rules.CostsElsewhere)[(int)kind] * times;
        if (!rules.Enabled || cost <= 0)
            return Of(peer, now);
        Score record = FindOrAdd(peer, now);
        record.Points = Math.Max(2 * rules.Close, record.Decayed(rules, now) - cost);
        record.At = now;
        if (record.Points < rules.Close && record.RefusedUntil <= now)
        {
            double factor = Math.Pow(2, Math.Min(record.Refusals, 20));
            record.RefusedUntil = now + TimeSpan.FromTicks((long)Math.Min(rules.RefuseFor.Ticks * factor, rules.RefuseCap.Ticks));
            record.Refusals++;
        }

        return Of(peer, now);
    }

    /// <summary>The end of a peer's ban; in the distant past if it was never banned.</summary>
    public MonotonicTime RefusedUntil(PeerId peer) => _records.TryGetValue(peer, out Score? record) ? record.RefusedUntil : default;

    /// <summary>Rewards a peer for frames that it delivered first.</summary>
    public void Credit(PeerId peer, int frames, MonotonicTime now)
    {
        if (!rules.Enabled || frames <= 0)
            return;
        Score record = FindOrAdd(peer, now);
        double points = record.Decayed(rules, now);
        record.Points = points >= rules.CreditCap ? points : Math.Min(rules.CreditCap, points + (frames * rules.Credit));
        record.At = now;
    }

    /// <summary>How a peer is to be treated.</summary>
    public Standing Of(PeerId peer, MonotonicTime now)
    {
        if (!_records.TryGetValue(peer, out Score? record))
            return Standing.Good;
        return record.RefusedUntil > now ? Standing.Refused : record.Decayed(rules, now) < rules.NoGossip ? Standing.Silenced : Standing.Good;
    }

    private Score FindOrAdd(PeerId peer, MonotonicTime now)
    {
        if (_records.TryGetValue(peer, out Score? record))
            return record;
        if (_records.Count >= rules.Remembered)
            Forget();
        record = new() { At = now };
        _records.Add(peer, record);
        return record;
    }

    private void Forget()
    {
        (PeerId Peer, Score Record)? oldest = null;
        foreach ((PeerIdentity peer, Score record) in _records)
        {
            if (oldest is null || record.At < oldest.Value.Record.At)
                oldest = (peer.Id, record);
        }

        _records.Remove(oldest!.Value.Peer);
    }

    /// <summary>The score and ban state of one peer.</summary>
    private sealed class Score
    {
        public double Points { get; set; }

        public MonotonicTime At { get; set; }

        public MonotonicTime RefusedUntil { get; set; }

        public int Refusals { get; set; }

        public double Decayed(ScoringRules rules, MonotonicTime now) => now <= At ? Points : Points * Math.Pow(0.5, (now - At) / rules.HalfLife);
    }
}
