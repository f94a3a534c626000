using System.Collections.Immutable;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.StorageProtocol;

namespace PeerPigeon.Actors;

/// <summary>Plans the removal of what departed members have left in one bucket, or of its unreadable entries.</summary>
/// <param name="mesh">The context of the local mesh.</param>
/// <param name="table">The documents.</param>
/// <param name="run">The time.</param>
/// <param name="retired">Removes owned documents.</param>
/// <param name="counters">Takes over shares of counters.</param>
/// <param name="unreadable">Removes unreadable entries.</param>
internal sealed class Pruning(
    MeshContext mesh, DocumentTable table, RunClock run, RetiredOwners retired, CounterWrites counters, UnreadableEntries unreadable)
{
    /// <summary>The versions that would go, and the writes that remove them.</summary>
    public (IReadOnlyList<EntryHead> Entries, ImmutableArray<IWrite> Writes) OfUnreadable()
    {
        (EntryHead Head, DeferredWrite Removal)[] found = [.. unreadable.Find()];
        return ([.. found.Select(one => one.Head)], [.. found.Select(one => one.Removal)]);
    }

    /// <inheritdoc cref="OfUnreadable" />
    /// <param name="options">Selects the members.</param>
    /// <param name="present">The members of the network, including this peer.</param>
    public (IReadOnlyList<EntryHead> Entries, ImmutableArray<IWrite> Writes) OfDeparted(PruneOptions options, IReadOnlySet<PeerIdentity> present)
    {
        long before = run.Now - (long)options.OlderThan.TotalMilliseconds;
        HashSet<PeerIdentity> named = [.. options.Owners.Select(owner => (PeerIdentity)owner)];
        HashSet<PeerIdentity> active = [.. present, .. table.Entries.All.Where(head => head.Time >= before).Select(WriterOf)];
        EntryHead[] documents = [.. table.Entries.All.Where(head => RetiredOwners.IsRemovable(head) && HasDeparted(head))];
        EntryHead[] sums = [.. table.Entries.All.Where(head => head is { Kind: DocumentKind.Counter, IsDeleted: false, Description.IsReadable: true })
            .Where(IsAbandoned)];

        // An owner that does not fit into the note raises its own objection.
        int room = (int)(mesh.Settings.Documents.ValueBytes - 256) / 11;
        RetirementNote? others =
            named.Count > 0 ? null : new(active.Take(room).Select(owner => OwnerPrefix.Of(owner.Id)).ToHashSet(), before);
        PeerId[] owners = [.. documents.Select(WriterOf).Union(named).Select(owner => owner.Id)];
        return (
            [.. documents, .. sums],
            [
                new DeferredWrite(RetirementNote.Label, end => retired.Retire(owners, others, end)),
                .. sums.Select(sum => sum.Description.Label!).Distinct(StringComparer.Ordinal)
                    .Select(name => new DeferredWrite(name, end => counters.Absorb(name, IsAbandoned, end))),
            ]);

        // A member with a state directory may be adding to its sum offline, for months. It has only one sum, so keeping that costs little.
        bool IsAbandoned(EntryHead sum) => HasDeparted(sum) && (named.Count > 0 || !CounterRuns.AreListed(sum));

        bool HasDeparted(EntryHead head) => named.Count > 0 ? named.Contains(WriterOf(head)) : head.Time < before && !active.Contains(WriterOf(head));
    }

    private static PeerIdentity WriterOf(EntryHead head) => head.Owner ?? head.Writer;
}
