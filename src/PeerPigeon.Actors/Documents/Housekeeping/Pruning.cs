using System.Collections.Immutable;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Documents.StorageProtocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Plans the removal of what departed members have left in one bucket, or of its unreadable entries.</summary>
/// <param name="now">The time by which writes age.</param>
/// <param name="catchUp">Knows whether this peer has compared.</param>
/// <param name="retired">Removes owned documents.</param>
/// <param name="shares">Retires shares of counters.</param>
/// <param name="unreadable">Removes unreadable entries.</param>
internal sealed class Pruning(
    MeshContext mesh, DocumentTable table, Func<long> now, CatchUp catchUp, RetiredOwners retired, RetiredShares shares, UnreadableEntries unreadable)
{
    /// <summary>The versions to remove, and the writes that remove them.</summary>
    /// <exception cref="MeshException">This peer's key file may be outdated, so the entries may be the network's current data.</exception>
    public (IReadOnlyList<EntryHead> Entries, ImmutableArray<IWrite> Writes) OfUnreadable(PruneOptions options)
    {
        (EntryHead Head, DeferredWrite Removal)[] found = [.. unreadable.Find(isLocal: !catchUp.HasCompared)];
        bool protectsRecentEntries = catchUp.HasCompared && !options.DryRun && options.OlderThan > TimeSpan.Zero;
        if (protectsRecentEntries && found.Select(one => one.Head).FirstOrDefault(table.Encryption.MayUseNewerKey) is { } recent)
        {
            throw new MeshException(
                MeshErrors.Conflict,
                $"peer {recent.Writer} wrote an unreadable entry after this peer's newest key took effect, so this peer may lack a newer key; "
                + "update its key file or, if that is current, prune with --older-than 0 (OlderThan)");
        }

        return ([.. found.Select(one => one.Head)], [.. found.Select(one => one.Removal)]);
    }

    /// <inheritdoc cref="OfUnreadable" />
    /// <param name="options">Selects the members.</param>
    /// <param name="present">The members of the network, including this peer.</param>
    /// <exception cref="MeshException">The result depends on a current copy, and this peer has compared with nobody.</exception>
    public (IReadOnlyList<EntryHead> Entries, ImmutableArray<IWrite> Writes) OfDeparted(PruneOptions options, IReadOnlySet<PeerIdentity> present)
    {
        long before = now() - (long)options.OlderThan.TotalMilliseconds;
        HashSet<PeerIdentity> named = [.. options.Owners.Select(owner => (PeerIdentity)owner)];
        HashSet<PeerIdentity> active = [.. present, .. table.Entries.All.Where(head => head.Time >= before).Select(WriterOf)];
        EntryHead[] documents = [.. table.Entries.All.Where(head => RetiredOwners.IsRemovable(head) && HasDeparted(head))];
        EntryHead[] sums = [.. table.Entries.All.Where(head => head is { Kind: DocumentKind.Counter, IsDeleted: false, Description.IsReadable: true })
            .Where(sum => IsAbandoned(sum) && (shares.UsesOldKey(sum) || !shares.IsRetired(sum)))];
        ILookup<bool, EntryHead> byOldKey = sums.ToLookup(shares.UsesOldKey);
        if (!catchUp.HasCompared && !options.DryRun)
        {
            if (byOldKey[true].FirstOrDefault() is { } old)
                throw NotCompared($"it cannot re-encrypt the share of {old.Writer} in counter '{old.Description.Label}'; start another member");
            // In an old copy, every member seems to have stopped writing.
            if (named.Count == 0 && documents.Length > 0)
                throw NotCompared($"it cannot tell whether {documents[0].Owner} has departed; start another member, or name the owners");
        }

        // An active owner that does not fit into the list of exemptions ends its retirement itself, when it receives the note.
        int room = (int)(mesh.Settings.Documents.ValueBytes - 256) / 11;
        RetirementNote? others =
            named.Count > 0 || !catchUp.HasCompared ? null : new(active.Take(room).Select(owner => OwnerPrefix.Of(owner.Id)).ToHashSet(), before);
        PeerId[] owners = [.. documents.Select(WriterOf).Union(named).Select(owner => owner.Id)];
        return (
            [.. documents, .. sums],
            [
                new DeferredWrite(RetirementNote.Label, end => retired.Retire(owners, others, end)),
                .. byOldKey[false].GroupBy(sum => sum.Description.Label!, StringComparer.Ordinal)
                    .Select(counter => new DeferredWrite(counter.Key, end => shares.Claim(counter.Key, counter, end))),
                .. byOldKey[true].Select(sum => new DeferredWrite(sum.Description.Label!, end => shares.TakeOver(sum, end))),
            ]);

        // A member with a state directory may be adding to its sum offline, for months. It has only one sum, so keeping that costs little.
        bool IsAbandoned(EntryHead sum) => HasDeparted(sum) && (named.Count > 0 || !CounterRuns.AreListed(sum));

        bool HasDeparted(EntryHead head) => named.Count > 0 ? named.Contains(WriterOf(head)) : head.Time < before && !active.Contains(WriterOf(head));
    }

    private static MeshException NotCompared(string consequence) =>
        new(MeshErrors.NotConnected, $"this peer has compared the bucket with no other member since it started, so {consequence}");

    private static PeerIdentity WriterOf(EntryHead head) => head.Owner ?? head.Writer;
}
