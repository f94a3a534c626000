using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>One look-up and what it has seen.</summary>
/// <param name="key">What is looked for.</param>
/// <param name="lookup">Whom to ask next.</param>
/// <param name="started">When it began.</param>
/// <param name="until">When its time is over.</param>
/// <param name="isInBackground">Whether no application waits for it.</param>
/// <param name="done">Gets it when it is over.</param>
internal sealed class DhtSearch(DhtKey key, Lookup lookup, DateTimeOffset started, DateTimeOffset until, bool isInBackground, Action<DhtSearch> done)
{
    private RawJson _lastRead;
    private ProvenRecord? _last;

    public DhtKey Key => key;

    public Lookup Lookup => lookup;

    public DateTimeOffset Started => started;

    public DateTimeOffset Until => until;

    public bool IsInBackground => isInBackground;

    public Action<DhtSearch> Done => done;

    public bool IsOver { get; set; }

    /// <summary>Whether time ran out before everybody who counts had answered.</summary>
    public bool IsCut { get; set; }

    /// <summary>Whether members answered, and everybody who may hold the record did: so nobody near has a later one.</summary>
    public bool HasHeardEverybody => !IsCut && !lookup.MissedSomebody && lookup.LeftOut.IsEmpty && !lookup.Nearest(1).IsEmpty;

    /// <summary>What we hold ourselves.</summary>
    public ProvenRecord? Own { get; private set; }

    /// <summary>The best so far; perhaps a tombstone.</summary>
    public ProvenRecord? Best { get; private set; }

    /// <summary>What each of those who answered holds.</summary>
    public Dictionary<PeerIdentity, UInt128> Seen { get; } = [];

    /// <summary>This is what we hold ourselves.</summary>
    public void SeeOwn(ProvenRecord? held)
    {
        Own = held;
        if (held is not null)
            (_lastRead, _last) = (held.Record.Encode(), held);      // most often others hold the same
        See(held);
    }

    /// <summary>Somebody holds this.</summary>
    public void See(ProvenRecord? record) => Best = RecordChecks.Better(Best, record);

    /// <summary>A member holds this.</summary>
    /// <param name="peer">The member.</param>
    /// <param name="json">Its record.</param>
    /// <param name="judge">Judges it, unless the last one had the same bytes: a signature that was checked once for them holds.</param>
    public void See(PeerId peer, RawJson json, Func<RawJson, ProvenRecord?> judge)
    {
        if (_lastRead != json)
            (_lastRead, _last) = (json, judge(json));
        if (_last is not { } record)
            return;
        Seen[peer] = record.Mark;
        See(record);
    }
}
