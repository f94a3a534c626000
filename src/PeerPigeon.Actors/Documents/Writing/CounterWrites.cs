using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.Documents.StorageProtocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Reads and writes replicated counters. Each writer has its own sum; clearing writes a marker with the amount seen of each.</summary>
/// <remarks>A peer with a state directory continues its sum after a restart (<see cref="CounterRuns"/>).</remarks>
/// <param name="isPending">Whether no other member is known to have a version.</param>
internal sealed class CounterWrites(MeshContext mesh, DocumentTable table, DocumentNames names, Writers writers, Func<EntryHead, bool> isPending)
{
    // An addition advances a sum's time by two and a re-encryption by one, so re-encrypting a stale copy cannot outrank an addition.
    private const int AdditionStep = 2;

    /// <summary>Returns the value of the shares that this peer can read.</summary>
    /// <exception cref="MeshException">The name is invalid, or the counter has only unreadable shares.</exception>
    public Total Get(string name) => TotalOf(names.CollectionKey(name)) ?? throw SharedWrites.Unreadable(name);

    /// <summary>Adds to a counter, and replies with <see cref="Total"/>.</summary>
    /// <exception cref="MeshException">It cannot be written.</exception>
    public void Count(Count count, Action<object> end)
    {
        long total = Get(count.Name).Value;      // before the write, so that a counter that cannot be read is not changed
        DhtKey key = names.CollectionKey(count.Name);
        Add(count.Name, key, count.Amount, refused => end(refused ?? (object)(TotalOf(key) ?? new(total + count.Amount))));
    }

    /// <summary>Resets a counter by subtracting the locally known sums, and replies with <see cref="Changed"/>.</summary>
    /// <exception cref="MeshException">It cannot be written.</exception>
    public void Clear(string name, Action<object> end)
    {
        DhtKey key = names.CollectionKey(name);
        List<EntryHead> deleted = [], markers = [];
        foreach (CounterShare share in CounterShare.AllOf(table, key.Name))
        {
            // Only its writer knows that a sum will not grow any more.
            if (IsOwn(share.Latest) || share.Amount is null)
                deleted.AddRange(share.Sums);
            else if (!share.IsCleared)
                markers.Add(MarkerOf(name, key, share));
        }

        if (deleted.Count + markers.Count == 0)
            end(new Changed(Existed: false));
        else
            writers.Removals.Delete(name, key, deleted, markers, refused => end(refused ?? (object)new Changed(Existed: true)));
    }

    /// <summary>Adds the amounts of runs whose sum no longer counts, and ends those runs so that a restored disk does not repeat them.</summary>
    /// <exception cref="MeshException">It cannot be written.</exception>
    public void Repeat(string name, EntryHead sum, IReadOnlyList<CounterRun> runs, Action<object> end) => Add(
        name, names.CollectionKey(name), runs.Sum(run => (decimal)CounterShare.Open(table.Encryption, run)), Reply(end),
        runs.Select(run => sum.Causality!.Origins[0] with { Number = run.Id }));

    /// <summary>Deletes the cleared shares that meet a condition, and replies with <see cref="Done"/>.</summary>
    /// <exception cref="MeshException">It cannot be written.</exception>
    public void Release(string name, DhtKey key, Func<CounterShare, bool> isFinal, Action<object> end)
    {
        EntryHead[] sums = [.. CounterShare.AllOf(table, key.Name).Where(share => share.IsCleared && isFinal(share)).SelectMany(share => share.Sums)];
        if (sums.Length == 0)
            end(new Done());
        else
            writers.Removals.Delete(name, key, sums, with: [], Reply(end));
    }

    /// <summary>Rewrites one of this peer's sums, or any cleared marker, under the current network key.</summary>
    /// <exception cref="MeshException">It cannot be read or written.</exception>
    public void Rewrite(EntryHead head, Action<object> end)
    {
        OpenedEntry opened = table.Open(head) ?? throw SharedWrites.Unreadable(head.Name);
        EntryHead again = Make(
            table.Cache.Load(head).Entry.Key, opened with { Item = head.Item }, head.Kind,
            (head.Kind == DocumentKind.Counter ? head.Time + 1 : head.Time, head.Life),
            head.Causality is { } causality ? causality with { Dot = writers.Run.NextWrite(), Clock = causality.Clock + 1 } : null);
        writers.Entries.Write(opened.Label, [again], deleted: [], Reply(end));
    }

    /// <summary>Whether this peer wrote a sum, in any run. Members check that a sum is signed by the peer in its item.</summary>
    public bool IsOwn(EntryHead sum) => sum.Causality is { Origins: [var origin] } && sum.Item == $"{mesh.Ports.Key?.Id}.{origin}";

    /// <summary>Whether the current run has made these additions to one of this peer's sums.</summary>
    public bool IsCurrent(EntryHead sum, CounterRun run) => writers.Origins.IsOwn(sum.Causality!.Origins[0] with { Number = run.Id });

    /// <summary>Creates a sum of this peer that no later addition continues.</summary>
    /// <exception cref="MeshException">It cannot be written.</exception>
    public EntryHead MakeSum(string name, DhtKey key, Dot origin, decimal amount)
    {
        RequireInRange(name, amount);
        return Make(
            key, new OpenedEntry(name, $"{RequireKey().Id}.{origin}", RawJson.From((long)amount)), DocumentKind.Counter,
            (Math.Max(writers.Run.Now, 0), 1),
            new Causality(writers.Run.NextWrite(), writers.Run.After([])) { Origins = [origin] });
    }

    private static void RequireInRange(string name, decimal sum)
    {
        if (Math.Abs(sum) > JsonNumber.MaxSafeInteger)
            throw new MeshException(MeshErrors.BadContent, $"counter '{name}' cannot go beyond 2^53 - 1; clear it, or use another");
    }

    private static Action<MeshProtocol.Refused?> Reply(Action<object> end) => refused => end(refused ?? (object)new Done());

    private IPeerKey RequireKey() => mesh.Ports.Key ?? throw new MeshException(
        MeshErrors.NotOwner, "this peer has an explicit id and no key, so it cannot add to a counter; omit the id, or use a map");

    private Total? TotalOf(DhtKey key)
    {
        long?[] amounts = [.. CounterShare.AllOf(table, key.Name).Select(share => share.Amount)];
        return amounts.Length > 0 && Array.TrueForAll(amounts, amount => amount is null)
            ? null
            : new((long)Math.Clamp(amounts.Sum(amount => (decimal)(amount ?? 0)), long.MinValue / 2, long.MaxValue / 2));
    }

    private void Add(string name, DhtKey key, decimal amount, Action<MeshProtocol.Refused?> then, IEnumerable<Dot>? ended = null)
    {
        IPeerKey own = RequireKey();
        CounterShare? share = CounterShare.AllOf(table, key.Name).FirstOrDefault(CanContinue);
        (CounterRuns runs, long total) = share?.Added ?? (CounterRuns.None, 0);
        RequireInRange(name, total + amount);
        Dot origin = share?.Latest.Causality!.Origins[0] ?? writers.Origins.Next(owner: null);
        long clock = writers.Run.After(share?.Sums ?? []);
        if (mesh.HasState)
        {
            CounterRun? current = runs.Runs.Where(run => IsCurrent(share!.Latest, run)).Select(run => (CounterRun?)run).FirstOrDefault();
            long before = current is { } known ? CounterShare.Open(table.Encryption, known) : 0;
            long id = current?.Id ?? writers.Origins.Next(owner: null).Number;
            runs = runs.With(CounterShare.Seal(table.Encryption, id, clock, before + (long)amount)) with
            {
                Unshared = share is null ? 0 : UnsharedAfterAddition(share),
            };
        }

        EntryHead next = Make(
            key, new OpenedEntry(name, $"{own.Id}.{origin}", RawJson.From(total + (long)amount)), DocumentKind.Counter,
            (Math.Max(writers.Run.Now, share is null ? 0 : share.Latest.Time + AdditionStep), 1),
            new Causality(writers.Run.NextWrite(), clock) { Origins = [origin], Seen = mesh.HasState ? runs.ToDots() : [] });
        writers.Entries.Write(name, [next, .. writers.Removals.Make(name, owner: null, ended ?? [], [])], deleted: [], then);
    }

    private bool CanContinue(CounterShare share)
    {
        if (!IsOwn(share.Latest) || !share.IsReadable)
            return false;

        // With a state directory, the sum of an earlier run continues too.
        Dot origin = share.Latest.Causality!.Origins[0];
        bool isOpen = mesh.HasState
            ? share.IsContinued && origin.Replica == writers.Origins.Peek(owner: null).Replica
            : writers.Origins.IsOwn(origin);
        return isOpen && UnsharedAfterAddition(share) <= CounterRuns.MaxRuns;
    }

    // If this disk was restored, the sum forked at one of these runs. Merging needs all of them in the list, so a further run starts another sum.
    // The run that last shared the sum is one of them, because it may have continued after a backup.
    private ulong UnsharedAfterAddition(CounterShare share)
    {
        var runs = CounterRuns.Of(share.Latest);
        ulong newRuns = runs.Runs.Any(run => IsCurrent(share.Latest, run)) ? 0UL : 1UL;
        if (!isPending(share.Latest))
            return 1 + newRuns;

        // A peer on its own has no other branch.
        bool isAlone = runs.Unshared == 0 && table.Entries.All.All(head => head.Writer.SameBytes(mesh.Self));
        return isAlone ? 0 : Math.Max(runs.Unshared, 1) + newRuns;
    }

    /// <summary>Creates the marker that clears the known additions of a share.</summary>
    public EntryHead MarkerOf(string name, DhtKey key, CounterShare share)
    {
        (CounterRuns runs, long total) = share.Known;
        Causality causality = new(writers.Run.NextWrite(), Math.Min(writers.Run.After(share.Markers), Causality.MaxClock))
        {
            Origins = share.Latest.Causality?.Origins ?? [], Seen = share.IsContinued ? runs.ToDots() : [],
        };
        long time = share.Sums.Concat(share.Markers).Max(head => head.Time);
        return Make(key, new OpenedEntry(name, share.Latest.Item, RawJson.From(total)), DocumentKind.Cleared, (time, 1), causality);
    }

    /// <summary>Creates a sum or a marker.</summary>
    public EntryHead Make(DhtKey key, OpenedEntry amount, DocumentKind kind, (long Time, long Life) rank, Causality? causality)
    {
        EntryHead head = writers.Entries.Make(amount.Label, causality, () => DocumentEntry.Create(
            key, table.Encryption.Seal(key, amount), mesh.Self, rank.Time, rank.Life, kind: kind, item: amount.Item));
        table.Describe(head);
        return head;
    }
}
