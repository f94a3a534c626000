using System.Collections.Immutable;
using System.Text.Json;

namespace PeerPigeon.Hub;

/// <summary>
/// Counts the hub's activity and refusals since it started. Safe to read from any thread. A refused frame counts under exactly one reason.
/// </summary>
public sealed class HubCounters
{
    private static readonly ImmutableArray<string> ReasonNames =
        [.. Enum.GetNames<Refusal>().Select(JsonNamingPolicy.SnakeCaseLower.ConvertName)];

    private readonly long[] _refused = new long[ReasonNames.Length];
    private long _sessions;
    private long _relayed;
    private long _introduced;
    private long _takenOver;
    private long _countsPushed;
    private long _countsCoalesced;
    private long _contactsForgotten;
    private long _unlistedForgotten;

    /// <summary>Accepted sessions that are open now.</summary>
    public long Sessions => Volatile.Read(ref _sessions);

    /// <summary>Signals and goodbyes forwarded to another session.</summary>
    public long Relayed => Volatile.Read(ref _relayed);

    /// <summary>The number of <c>peer-discovered</c> frames sent.</summary>
    public long Introduced => Volatile.Read(ref _introduced);

    /// <summary>Sessions replaced by a second socket with the same id.</summary>
    public long TakenOver => Volatile.Read(ref _takenOver);

    /// <summary>The number of <c>network-counts</c> frames sent.</summary>
    public long CountsPushed => Volatile.Read(ref _countsPushed);

    /// <summary>Changes of a network's counts that were delayed by <c>counts-interval</c> and sent together with later ones.</summary>
    public long CountsCoalesced => Volatile.Read(ref _countsCoalesced);

    /// <summary>Contacts evicted because <c>introductions.contacts</c> was reached.</summary>
    public long ContactsForgotten => Volatile.Read(ref _contactsForgotten);

    /// <summary>Unlisted names evicted because <c>limits.unlisted-names</c> was reached.</summary>
    public long UnlistedForgotten => Volatile.Read(ref _unlistedForgotten);

    internal TraversalCounters Traversal { get; } = new();

    /// <summary>The number of refusals for a reason.</summary>
    public long Of(Refusal reason) => Volatile.Read(ref _refused[(int)reason]);

    /// <summary>Every reason and its count, in the order of <see cref="Refusal"/>.</summary>
    public ImmutableArray<KeyValuePair<string, long>> Refused =>
        [.. ReasonNames.Select((name, i) => KeyValuePair.Create(name, Volatile.Read(ref _refused[i])))];

    /// <summary>The reason's name in messages, events and metrics.</summary>
    public static string NameOf(Refusal reason) => ReasonNames[(int)reason];

    internal void Refuse(Refusal reason) => Interlocked.Increment(ref _refused[(int)reason]);

    internal void AddSessions(int more) => Interlocked.Add(ref _sessions, more);

    internal void AddRelayed() => Interlocked.Increment(ref _relayed);

    internal void AddIntroduced() => Interlocked.Increment(ref _introduced);

    internal void AddTakenOver() => Interlocked.Increment(ref _takenOver);

    internal void AddCountsPushed() => Interlocked.Increment(ref _countsPushed);

    internal void AddCountsCoalesced() => Interlocked.Increment(ref _countsCoalesced);

    internal void AddContactForgotten() => Interlocked.Increment(ref _contactsForgotten);

    internal void AddUnlistedForgotten() => Interlocked.Increment(ref _unlistedForgotten);
}
