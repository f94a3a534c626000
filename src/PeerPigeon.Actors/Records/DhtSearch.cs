using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Records;

/// <summary>The state of one lookup and the records it has found.</summary>
/// <param name="key">The key being looked up.</param>
/// <param name="lookup">Selects the members to query next.</param>
/// <param name="started">The start time.</param>
/// <param name="isInBackground">Whether no application call waits for it.</param>
/// <param name="done">Called when it completes.</param>
internal sealed class DhtSearch(DhtKey key, Lookup lookup, MonotonicTime started, MonotonicTime until, bool isInBackground, Action<DhtSearch> done)
{
    private RawJson _lastRead;
    private ProvenRecord? _last;

    public DhtKey Key => key;

    public Lookup Lookup => lookup;

    public MonotonicTime Started => started;

    public MonotonicTime Until => until;

    public bool IsInBackground => isInBackground;

    public Action<DhtSearch> Done => done;

    public bool IsCompleted { get; set; }

    /// <summary>Whether the deadline passed before all relevant members had responded.</summary>
    public bool IsTimedOut { get; set; }

    /// <summary>Whether at least one member and all possible holders responded, so no nearby member has a later record.</summary>
    public bool AllHoldersResponded => !IsTimedOut && !HasSkippedMembers && !lookup.Nearest(1).IsEmpty;

    /// <summary>The locally stored record.</summary>
    public ProvenRecord? Own { get; private set; }

    /// <summary>The winning record so far, which may be a tombstone.</summary>
    public ProvenRecord? Best { get; private set; }

    /// <summary>The mark of the record that each responding member holds.</summary>
    public Dictionary<PeerIdentity, UInt128> Seen { get; } = [];

    /// <summary>The number of members whose record was refused only for its time.</summary>
    public int Untimely { get; set; }

    /// <summary>Whether this peer's clock disagrees with most holders of the record. It takes two, if there are two.</summary>
    public bool IsClockWrong => Untimely > Seen.Count && Untimely >= lookup.Nearest(2).Length;

    private bool HasSkippedMembers => lookup.MissedSomebody || !lookup.LeftOut.IsEmpty;

    /// <summary>Adds the locally stored record to the result.</summary>
    public void ObserveLocal(ProvenRecord? held)
    {
        Own = held;
        if (held is not null)
        {
            // Most often, other members hold the same record.
            _lastRead = held.Record.Encode();
            _last = held;
        }

        Observe(held);
    }

    /// <summary>Keeps a record if it is the best so far.</summary>
    public void Observe(ProvenRecord? record) => Best = RecordValidator.Better(Best, record);

    /// <summary>Adds a member's record to the result.</summary>
    /// <param name="validate">Validates the record. Skipped if the previous record had the same bytes, which saves a signature check.</param>
    public void Observe(PeerId peer, RawJson json, Func<RawJson, ProvenRecord?> validate)
    {
        if (_lastRead != json)
        {
            _lastRead = json;
            _last = validate(json);
        }

        if (_last is not { } record)
            return;
        Seen[peer] = record.Mark;
        Observe(record);
    }
}
