using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Writes a new version of a document, map field or set element, and records which local versions it replaces.</summary>
/// <param name="removals">Creates removals for surplus origins.</param>
internal sealed class OwnVersions(DocumentTable table, OwnEntries entries, OwnRemovals removals, RunClock run)
{
    // The number of replicas in a version vector. The floor stands for those that drop out.
    private const int KeptSeen = 32;

    // Lower numbers in a dot are not clocks: version 0.3.0 counts its writes.
    private const long MinClockInDot = 1L << 40;

    private long _lastPartsTime;

    /// <summary>The history of a version that replaces the given one. The first version is always kept, because it identifies the history.</summary>
    public static ImmutableArray<PastVersion> PastOver(DocumentEntry held) => held.Kind switch
    {
        DocumentKind.Document =>
            [new(held.Writer, held.Time), .. held.Past.Take(DocumentEntry.MaxPast - 2), .. held.Past.Skip(DocumentEntry.MaxPast - 2).TakeLast(1)],
        DocumentKind.Map or DocumentKind.Set => [held.First],
        _ => [],
    };

    /// <param name="name">The document's name, for error messages.</param>
    /// <param name="request">The target and options of the write.</param>
    /// <param name="make">Creates the entry, preceded by its parts.</param>
    /// <param name="then">As in <see cref="OwnEntries.Write"/>.</param>
    /// <exception cref="MeshException">It cannot be written.</exception>
    public void Write(string name, VersionRequest request, Func<VersionStamp, IReadOnlyList<EntryHead>> make, Action<MeshProtocol.Refused?> then)
    {
        ulong place = EntryHead.PlaceOf(request.Key, request.Kind, request.Item);
        (OwnOrigins.Block, OwnOrigins.Block) blocks = removals.Origins.Blocks;
        try
        {
            List<Dot> surplus = [];
            VersionStamp stamp = request.Key.IsFrozen ? StampFrozen(request) : Stamp(name, request, place, surplus);
            if (request.HasParts)
                _lastPartsTime = Math.Max(_lastPartsTime, stamp.Time);
            entries.Write(name, [.. make(stamp), .. removals.Make(name, request.Key.Owner, surplus, [])], deleted: [], then);
        }
        catch (MeshException)
        {
            removals.Origins.Blocks = blocks;      // an unused origin would leave a permanent gap in the removed ranges
            throw;
        }
    }

    // The earliest value of a frozen document wins, so the same value under a new key is dated a millisecond earlier.
    private VersionStamp StampFrozen(VersionRequest request) =>
        new(request.Rewritten?.Time - 1 ?? Math.Max(run.Now, 1), Life: 1, [], Causality: null);

    private VersionStamp Stamp(string name, VersionRequest request, ulong place, List<Dot> surplus)
    {
        IReadOnlyList<EntryHead> held = table.Entries.At(place);
        IReadOnlyList<EntryHead> visible = VersionRules.Visible(held);
        EntryHead[] known = [.. held, .. table.Arriving(place)];
        EntryHead[] replaced = [.. held.Where(head => IsReplaced(head, request, visible))];

        // An addition to a set gets its own origin, so that it survives a concurrent removal of earlier additions.
        bool isAddition = request is { Kind: DocumentKind.Set, Rewritten: null };
        EntryHead? edited = request.Rewritten ?? (visible is [var winner, ..] && !isAddition ? winner : null);
        // So does a write over an expiring version: the expiry is a deletion by a writer that may not have seen this write.
        bool isRenewal = request.Rewritten is null && (request.EndsOrigins || replaced.Any(head => head.Causality?.Expires > 0));

        (long time, long life) = RankByTime(request, VersionRules.LatestByTime(known), isRenewal);
        long clock = request.Rewritten is null ? run.After(known, request.AsOf) : ClockOfRewrite(request, replaced, visible);
        if (clock > Causality.MaxClock)
            throw new MeshException(MeshErrors.Conflict, $"document '{name}' has a version with the maximum timestamp; delete it first");
        Dot[] inherited =
        [
            .. replaced.SelectMany(head => head.Causality?.Origins ?? []).Distinct()
                .Where(origin => !table.Replica.Origins.HasEnded(request.Key.Owner, origin)),
        ];
        if (request.EndsOrigins)
        {
            surplus.AddRange(inherited);
            inherited = [];
        }

        bool isNew = edited is null || isRenewal || inherited.Length == 0;
        // A tombstone from a fast clock would delete this edit by its time, although the edited version has survived it.
        bool isBelowTombstone = held.Any(head => head is { IsDeleted: true, Parent: 0 } && head.Time > time);
        Dot dot = NextDot(request, clock, replaced, held);
        return new(time, life, edited is null ? [] : PastOver(table.Cache.Load(edited).Entry), new Causality(dot, clock)
        {
            Seen = SeenOf(request, replaced, held, dropsOrigins: !isNew && inherited.Length > Causality.MaxOrigins),
            Origins = isNew ? WithNewOrigin(request, place, inherited, surplus) : [.. inherited.Take(Causality.MaxOrigins)],
            Since = edited is null || isRenewal || isBelowTombstone ? life : edited.Causality?.Since ?? edited.Life,
            IsProvisional = request.IsProvisional || request.IsDefault,
            Expires = request.Expires,
        });
    }

    private static bool IsReplaced(EntryHead head, VersionRequest request, IReadOnlyList<EntryHead> visible)
    {
        if (head == request.Rewritten)
            return true;
        if (head.IsDeleted)
            return false;
        if (request.DropsUnreadable && head.Description.Label is null)
            return true;

        // A default replaces nothing: a version that has expired here may be valid by the clocks of the others.
        if (request.IsDefault)
            return false;

        // A rewrite leaves the conflicting values in place.
        return request.Rewritten is null || !visible.Contains(head);
    }

    // The time and life that make the new version outrank versions without causality.
    private (long Time, long Life) RankByTime(VersionRequest request, EntryHead? top, bool isRenewal)
    {
        (long time, long life) = run.Outrank(top);
        bool beginsLife = top is { IsDeleted: true } || isRenewal;
        life = Math.Max(life, beginsLife ? top!.Life + 1 : 1);
        life = Math.Max(life, request.Key.IsOwned ? EntryHead.CausalLife : 1);

        // Parts are named by their time, so it must differ from that of the last write with parts.
        bool mayReuseTime = request.HasParts && _lastPartsTime - time is >= 0 and < 60_000;
        if (mayReuseTime)
            time = _lastPartsTime + 1;
        return (Math.Max(time, life), life);
    }

    // A rewrite changes no value, so it must not win over a concurrent edit for being later.
    private static long ClockOfRewrite(VersionRequest request, EntryHead[] replaced, IReadOnlyList<EntryHead> visible)
    {
        long next = replaced.Max(head => head.Clock) + 1;
        if (request.IsProvisional)
            return next;

        // A rewrite has a new timestamp, which would break ties differently. Add one for each tied version that it has beaten.
        EntryHead rewritten = request.Rewritten!;
        return next + visible.SkipWhile(head => head != rewritten).Skip(1).Count(head => head.Clock == rewritten.Clock);
    }

    private Dot NextDot(VersionRequest request, long clock, EntryHead[] replaced, IReadOnlyList<EntryHead> held)
    {
        bool isSharedRewrite = request is { Rewritten: not null, Key.IsOwned: false };
        if (isSharedRewrite)
            return new(ReplicaOfRewrite(replaced), request.IsDefault ? 0 : clock);
        return request.IsDefault ? run.NextDefault() : run.NextWrite(clock, held);
    }

    // The same at every member that rewrites these versions. Ids are hashes, so it is as good as random.
    private static ulong ReplicaOfRewrite(EntryHead[] replaced) => (replaced.Aggregate(0UL, (hash, head) => hash ^ head.Id) >> 1) | 1;

    private static ImmutableArray<Dot> SeenOf(VersionRequest request, EntryHead[] replaced, IReadOnlyList<EntryHead> held, bool dropsOrigins)
    {
        // The latest writers come first. Histories of version 0.2.0 are never dropped: they show that a deletion needs a tombstone.
        Dot[] all =
        [
            .. replaced.Select(head => head.Causality?.Dot ?? new(head.Lineage, head.Time))
                .Concat(replaced.SelectMany(head => head.Causality?.Seen ?? []))
                .Where(dot => dot.Replica is not (Causality.FloorReplica or Causality.OutlivedReplica)).GroupBy(dot => dot.Replica)
                .Select(dots => new Dot(dots.Key, dots.Max(dot => dot.Number))).OrderBy(dot => !EntryHead.IsLineage(dot.Replica)),
        ];
        long latest = replaced.Select(head => head.Clock).DefaultIfEmpty().Max();
        // An old addition to a set, or an old default, is harmless beside this version: it is not shown, and has no origin of its own.
        IEnumerable<long> dropped = all.Skip(KeptSeen).Where(dot => request.Kind != DocumentKind.Set && dot.Number > 0)
            .Select(dot => dot.Number < MinClockInDot ? latest : Math.Min(dot.Number, latest));
        long floor = dropped.Append(dropsOrigins ? latest : VersionRules.FloorOfWriteOver(replaced)).Max();
        // A copy for version 0.2.0 can displace a tombstone, so a new version takes over its floor.
        if (request.Rewritten is null)
            floor = held.Where(head => head is { IsDeleted: true, Parent: 0 }).Select(head => head.Clock - 1).Append(floor).Max();
        List<Dot> seen = [.. all.Take(KeptSeen)];
        if (floor > 0)
            seen.Add(new Dot(Causality.FloorReplica, floor));
        if (request.Expires > 0
            && replaced.Any(head => head.Causality is not { Expires: > 0, IsOutlived: false } earlier || earlier.Expires > request.Expires))
            seen.Add(new Dot(Causality.OutlivedReplica, 1));
        return [.. seen];
    }

    // The first origins keep the earlier versions alive at peers that get the removal of the others before they get this one.
    private ImmutableArray<Dot> WithNewOrigin(VersionRequest request, ulong place, Dot[] inherited, List<Dot> surplus)
    {
        PeerId? owner = request.Key.Owner;
        int kept = inherited.Length < Causality.MaxOrigins ? inherited.Length : Causality.MaxOrigins / 2;
        surplus.AddRange(inherited[kept..].Where(origin => table.Replica.Origins.PlacesOf(owner, origin).All(other => other == place)));
        return [.. inherited[..kept], request.Origin ?? removals.Origins.Next(owner)];
    }
}

/// <summary>A version that is to be written.</summary>
internal sealed record VersionRequest(DhtKey Key, DocumentKind Kind = DocumentKind.Document, string Item = "")
{
    /// <summary>The one version that it replaces, with the same value; null: it replaces all that are here.</summary>
    public EntryHead? Rewritten { get; init; }

    /// <summary>Whether it deletes the versions that it replaces, because not all members that have those will receive it.</summary>
    public bool EndsOrigins { get; init; }

    /// <summary>Whether a rewrite also replaces the versions that need a network key which this peer lacks.</summary>
    public bool DropsUnreadable { get; init; }

    /// <inheritdoc cref="Causality.IsProvisional" />
    public bool IsProvisional { get; init; }

    /// <inheritdoc cref="Causality.IsDefault" />
    public bool IsDefault { get; init; }

    /// <inheritdoc cref="Causality.Expires" />
    public long Expires { get; init; }

    /// <summary>When a restored value was current, in milliseconds since 1970. It loses to concurrent versions that are later.</summary>
    public long? AsOf { get; init; }

    /// <summary>The origin of a new document, if its name already states one.</summary>
    public Dot? Origin { get; init; }

    /// <summary>Whether it has parts. They are named by its time, which therefore no other version may have.</summary>
    public bool HasParts { get; init; }

    /// <summary>The request to write a version again.</summary>
    public static VersionRequest ForRewrite(DhtKey key, EntryHead head, bool dropsUnreadable = false) => new(key, head.Kind, head.Item)
    {
        Rewritten = head, IsProvisional = head.Causality?.IsProvisional == true, IsDefault = head.Causality?.IsDefault == true,
        Expires = head.Causality?.Expires ?? 0, DropsUnreadable = dropsUnreadable,
    };
}

/// <summary>The metadata that orders a version relative to others.</summary>
internal sealed record VersionStamp(long Time, long Life, ImmutableArray<PastVersion> Past, Causality? Causality);
