using System.Collections.Immutable;
using System.Runtime.InteropServices;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>
/// The latest runs of a peer that have added to its sum of a counter. A sum continues across restarts, so a restored disk forks it. This list tells
/// a fork from an ancestor, and how much each branch has added.
/// </summary>
/// <remarks>It is stored in <see cref="Causality.Seen"/>, which older versions forward, and ignore in counters.</remarks>
/// <param name="Runs">The latest runs, newest first.</param>
/// <param name="Earlier">The number of earlier runs, which are no longer listed.</param>
/// <param name="Floor">The latest clock of those.</param>
internal sealed record CounterRuns(ImmutableArray<CounterRun> Runs, long Earlier, long Floor)
{
    public const int MaxRuns = 16;

    public static CounterRuns None { get; } = new([], Earlier: 0, Floor: 0);

    /// <summary>The run in which the sum last reached another member, and those since; 0 in its first run, or while no other is known.</summary>
    public ulong Unshared { get; init; }

    /// <summary>Whether a sum or a cleared marker has such a list. A sum without one belongs to a single run.</summary>
    public static bool AreListed(EntryHead head) =>
        head is { Kind: DocumentKind.Counter or DocumentKind.Cleared, Causality.Seen: [{ Replica: Causality.FloorReplica }, _, ..] };

    /// <summary>Decodes the result of <see cref="ToDots"/>.</summary>
    public static CounterRuns Of(EntryHead head)
    {
        if (!AreListed(head))
            return None;
        ImmutableArray<Dot> dots = head.Causality!.Seen;
        IEnumerable<CounterRun> runs = dots.Skip(2).Chunk(2)
            .Select(pair => new CounterRun(Id: unchecked((long)pair[0].Replica), Clock: pair[0].Number, SealedAmount: pair[^1].Replica));
        return new([.. runs], Earlier: dots[1].Number, Floor: dots[0].Number) { Unshared = dots[1].Replica };
    }

    /// <summary>Merges branches of one sum.</summary>
    /// <param name="branches">Each with its total; at least one.</param>
    /// <param name="amountOf">Decrypts the amount of a run.</param>
    public static (CounterRuns Runs, long Total) Merge(IReadOnlyList<(CounterRuns Runs, long Total)> branches, Func<CounterRun, long> amountOf)
    {
        // The branch with the longest history supplies the runs that no list has any more.
        (CounterRuns merged, long total) = branches.MaxBy(branch => (branch.Runs.Earlier, branch.Runs.Floor));
        foreach (CounterRun run in branches.SelectMany(branch => branch.Runs.Runs))
        {
            if (merged.Includes(run))
                continue;
            total += amountOf(run) - (merged.Find(run.Id) is { } known ? amountOf(known) : 0);
            merged = merged.With(run);
        }

        return (merged, Math.Clamp(total, -JsonNumber.MaxSafeInteger, JsonNumber.MaxSafeInteger));
    }

    /// <summary>Whether it has all additions of another version.</summary>
    public bool Includes(CounterRuns other) => (Earlier, Floor).CompareTo((other.Earlier, other.Floor)) >= 0 && other.Runs.All(Includes);

    public CounterRun? Find(long id) => Runs.Select(run => (CounterRun?)run).FirstOrDefault(run => run!.Value.Id == id);

    /// <summary>Adds a run, or replaces its earlier state.</summary>
    public CounterRuns With(CounterRun run) =>
        this with { Runs = [.. Runs.Where(other => other.Id != run.Id).Append(run).OrderByDescending(one => (one.Clock, one.Id))] };

    /// <summary>Encodes the latest <see cref="MaxRuns"/> runs.</summary>
    public ImmutableArray<Dot> ToDots() =>
    [
        new(Causality.FloorReplica, Runs.Length > MaxRuns ? Math.Max(Floor, Runs[MaxRuns].Clock) : Floor),
        new(Unshared, Math.Min(Earlier + Math.Max(Runs.Length - MaxRuns, 0), JsonNumber.MaxSafeInteger)),
        .. Runs.Take(MaxRuns).SelectMany(run => (Dot[])[new(unchecked((ulong)run.Id), run.Clock), new(run.SealedAmount, 0)]),
    ];

    private bool Includes(CounterRun run) => run.Clock <= Floor || Find(run.Id)?.Clock >= run.Clock;
}

/// <summary>The additions of one run to a counter.</summary>
/// <param name="Id">The number of an origin in the replica of the sum's origin. It is ended together with that.</param>
/// <param name="Clock">The clock of the last addition.</param>
/// <param name="SealedAmount">Their sum, which is encrypted in a private network.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct CounterRun(long Id, long Clock, ulong SealedAmount);
