using System.Collections.Immutable;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.StorageProtocol;

namespace PeerPigeon.Actors;

/// <summary>
/// Reads and writes replicated counters. Each run of a writer has its own sum; clearing a counter writes a marker with the amount seen of each sum.
/// </summary>
/// <remarks>A run never continues an earlier sum: its state directory may be a backup that lacks the last additions.</remarks>
/// <param name="mesh">The context of the local mesh.</param>
/// <param name="table">The documents.</param>
/// <param name="names">Resolves names to keys.</param>
/// <param name="writers">Write local entries.</param>
/// <param name="hasLegacyMembers">Whether members of version 0.2.0 may be present. They do not support markers, so sums are deleted instead.</param>
internal sealed class CounterWrites(MeshContext mesh, DocumentTable table, DocumentNames names, Writers writers, Func<bool> hasLegacyMembers)
{
    // An addition advances a sum's time by two and a re-encryption by one, so re-encrypting a stale copy cannot outrank an addition.
    private const int AdditionStep = 2;

    /// <summary>Whether a cleared marker covers the current version of the sum.</summary>
    public static bool IsCleared(EntryHead sum, EntryHead? marker) => marker?.Time >= sum.Time;

    /// <summary>Returns the counter's value.</summary>
    /// <exception cref="MeshException">The name is invalid, or a sum cannot be read.</exception>
    public Total Get(string name)
    {
        DhtKey key = names.CollectionKey(name);
        decimal total = SumsOf(key).Where(one => !IsCleared(one.Sum, one.Marker))
            .Sum(one => (decimal)AmountOf(one.Sum, name) - (one.Marker is null ? 0 : AmountOf(one.Marker, name)));
        return new((long)Math.Clamp(total, long.MinValue / 2, long.MaxValue / 2));
    }

    /// <summary>Adds to a counter, and replies with <see cref="Total"/>.</summary>
    /// <exception cref="MeshException">It cannot be written.</exception>
    public void Count(Count count, Action<object> end)
    {
        if (mesh.Ports.Key is not { } own)
            throw new MeshException(
                MeshErrors.NotOwner, "this peer has an explicit id and no key, so it cannot add to a counter; omit the id, or use a map");
        long total = Get(count.Name).Value;      // before the write, so that a counter that cannot be read is not changed
        DhtKey key = names.CollectionKey(count.Name);
        writers.Run.RotateReplicaIfForged([], table.Replica.Origins.EndedOf(owner: null, writers.Run.Replica), isOwned: false);
        (EntryHead? sum, EntryHead? marker) = SumsOf(key).FirstOrDefault(one => IsOwn(one.Sum));
        // Only its writer knows that a sum will not grow any more, so it is the one that removes a sum that has been cleared.
        EntryHead[] spent = sum is not null && IsCleared(sum, marker) ? [sum] : [];
        sum = spent.Length > 0 ? null : sum;
        if (Math.Abs((decimal)(sum?.Description.Number ?? 0) + count.Amount) > JsonNumber.MaxSafeInteger)
            throw new MeshException(MeshErrors.BadContent, $"counter '{count.Name}' cannot go beyond 2^53 - 1; clear it, or use another");
        ImmutableArray<Dot> origins = sum?.Causality!.Origins ?? [writers.Run.NextOrigin(isOwned: false)];
        EntryHead next = Make(
            key, new(count.Name, sum?.Item ?? $"{own.Id}.{origins[0]}", RawJson.From((sum?.Description.Number ?? 0) + count.Amount)),
            DocumentKind.Counter, (sum is null ? Math.Max(writers.Run.Now, 0) : Math.Max(writers.Run.Now, sum.Time + AdditionStep), 1),
            new(writers.Run.NextWrite(), writers.Run.After([])) { Origins = origins });
        writers.Removals.Delete(count.Name, key, spent, with: [next], refused => end(refused ?? (object)GetOr(count.Name, total + count.Amount)));
    }

    /// <summary>Resets a counter by subtracting the locally known sums, and replies with <see cref="Changed"/>.</summary>
    /// <exception cref="MeshException">It cannot be written.</exception>
    public void Clear(string name, Action<object> end)
    {
        DhtKey key = names.CollectionKey(name);
        List<EntryHead> deleted = [], markers = [];
        foreach ((EntryHead sum, EntryHead? marker) in SumsOf(key))
        {
            if (IsOwn(sum) || hasLegacyMembers() || !sum.Description.IsReadable)
                deleted.Add(sum);
            else if (!IsCleared(sum, marker))
                markers.Add(Make(
                    key, new(name, sum.Item, RawJson.From(sum.Description.Number)), DocumentKind.Cleared, (sum.Time, 1),
                    new(writers.Run.NextWrite(), writers.Run.After([])) { Origins = sum.Causality?.Origins ?? [] }));
        }

        if (deleted.Count + markers.Count == 0)
            end(new Changed(Existed: false));
        else
            writers.Removals.Delete(name, key, deleted, markers, refused => end(refused ?? (object)new Changed(Existed: true)));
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
        writers.Entries.Write(opened.Label, [again], deleted: [], refused => end(refused ?? (object)new Done()));
    }

    private static long AmountOf(EntryHead head, string name) =>
        head.Description.IsReadable ? head.Description.Number : throw SharedWrites.Unreadable(name);

    // The addition is already durable, so the call must not fail because an unreadable sum arrived meanwhile.
    private Total GetOr(string name, long total)
    {
        try
        {
            return Get(name);
        }
        catch (MeshException)
        {
            return new(total);
        }
    }

    private bool IsOwn(EntryHead sum) => sum.Causality is { Origins: [var origin] } && origin.Replica == writers.Run.Replica
        && sum.Item == $"{mesh.Ports.Key?.Id}.{origin}";

    private IEnumerable<(EntryHead Sum, EntryHead? Marker)> SumsOf(DhtKey key)
    {
        Dictionary<string, EntryHead> markers = table.Entries.PlacesOf(key.Name, DocumentKind.Cleared).SelectMany(table.Entries.At)
            .ToDictionary(marker => marker.Item, StringComparer.Ordinal);
        return table.Entries.PlacesOf(key.Name, DocumentKind.Counter).SelectMany(table.Entries.At)
            .Select(sum => (sum, markers.GetValueOrDefault(sum.Item)));
    }

    private EntryHead Make(DhtKey key, OpenedEntry amount, DocumentKind kind, (long Time, long Life) rank, Causality? causality)
    {
        EntryHead head = writers.Entries.Make(amount.Label, causality, () => DocumentEntry.Create(
            key, table.Encryption.Seal(key, amount), mesh.Self, rank.Time, rank.Life, kind: kind, item: amount.Item));
        table.Describe(head);
        return head;
    }
}
