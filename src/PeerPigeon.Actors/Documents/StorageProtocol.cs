using System.Collections.Immutable;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>The messages and replies of the storage actor.</summary>
internal static class StorageProtocol
{
    /// <summary>A call of the application; answered, or <see cref="MeshProtocol.Refused"/>.</summary>
    public interface ICommand : IAwaitsReply;

    /// <summary>A call that writes.</summary>
    public interface IWrite : ICommand
    {
        /// <summary>The name that is written.</summary>
        string Name { get; }
    }

    /// <summary>Write a document; answered with <see cref="Found"/>.</summary>
    public sealed record Store(string Name, RawJson Value, StoreOptions Options) : IWrite
    {
        /// <summary>Whether the value is a default, which leaves an existing document unchanged.</summary>
        public bool IsDefault { get; init; }

        /// <summary>The members that the value lacks, and that are written if the stored document has them.</summary>
        internal OmittedMembers? Omitted { get; init; }
    }

    /// <summary>Read a document; answered with <see cref="Found"/>.</summary>
    public sealed record Get(string Name, DocumentOptions Options) : ICommand
    {
        /// <summary>Gets the size of the value before it is loaded, and may throw a <see cref="MeshException"/> to refuse the call.</summary>
        public Action<long>? Admit { get; init; }
    }

    /// <summary>Read the first of some listed documents; answered with <see cref="FoundPage"/>.</summary>
    public sealed record GetPage(ReadOnlyMemory<ulong> Places) : ICommand;

    /// <summary>A page of documents. It ends before one that is gone or unreadable, which only <see cref="Get"/> explains.</summary>
    public sealed record FoundPage(IReadOnlyList<Document> Documents);

    /// <summary>Delete a document; answered with <see cref="Changed"/>.</summary>
    public sealed record Delete(string Name, DocumentOptions Options) : IWrite;

    /// <summary>Grant or revoke a peer's access to a private document; answered with <see cref="Found"/>.</summary>
    public sealed record SetReader(string Name, PeerId Reader, bool MayRead) : IWrite;

    /// <summary>List documents; answered with <see cref="DocumentPage"/>.</summary>
    public sealed record List(DocumentQuery Query) : ICommand;

    /// <summary>Read a map or a set, or only the items in some places; answered with <see cref="Items"/>.</summary>
    public sealed record GetItems(DocumentKind Kind, string Name, IReadOnlyCollection<ulong>? Places = null) : ICommand;

    /// <summary>Read one item of a map or a set; answered with <see cref="Items"/>, which is empty if it does not exist.</summary>
    public sealed record GetItem(DocumentKind Kind, string Name, string Item) : ICommand;

    /// <summary>Read the losing values of a field; answered with <see cref="Items"/>.</summary>
    public sealed record GetConflicts(string Name, string Field) : ICommand;

    /// <summary>Read a counter; answered with <see cref="Total"/>.</summary>
    public sealed record GetTotal(string Name) : ICommand;

    /// <summary>Answered with <see cref="StorageUsage"/>.</summary>
    public sealed record GetUsage : ICommand;

    /// <summary>Answered with <see cref="BucketIds"/>.</summary>
    public sealed record ListBuckets : ICommand;

    public sealed record BucketIds(ImmutableArray<ulong> All);

    /// <summary>Find what to prune; answered with <see cref="PrunePlan"/>.</summary>
    public sealed record Prune(PruneOptions Options) : ICommand;

    /// <summary>The entries that pruning would remove, and the writes that remove them. Each write is answered with <see cref="Done"/>.</summary>
    public sealed record PrunePlan(ImmutableArray<StorageShare> Shares, ImmutableArray<IWrite> Writes, bool IsOperator);

    /// <summary>
    /// Find the entries that are encrypted with an earlier network key in a branch of the hash tree; answered with <see cref="Stale"/>.
    /// </summary>
    public sealed record FindStale(int Branch) : ICommand;

    /// <summary>Write a version again with the same value; answered with <see cref="Done"/>.</summary>
    public sealed record Rewrite(string Name, ulong Place, ulong Id) : IWrite;

    /// <summary>Block or unblock an owner; answered with <see cref="Total"/>: the number of dropped documents.</summary>
    public sealed record Block(PeerId Owner, bool IsBlocked) : IWrite
    {
        public string Name => Owner.ToLowerCase().ToString();
    }

    /// <summary>Answered with <see cref="CaughtUp"/>.</summary>
    public sealed record AwaitCatchUp(TimeSpan Within) : ICommand;

    /// <summary>Wait until this many other members have this peer's writes on their disks; answered with <see cref="Done"/>.</summary>
    public sealed record AwaitCopies(int Members, TimeSpan Within) : ICommand;

    /// <summary>Write an entry of a map or set; answered with <see cref="Changed"/>.</summary>
    /// <param name="Item">The field or element.</param>
    /// <param name="Value">Its value; absent: remove it.</param>
    public sealed record SetItem(DocumentKind Kind, string Name, string Item, RawJson Value) : IWrite
    {
        /// <summary>The number of this run's last write when the call came.</summary>
        public long After { get; init; }

        /// <inheritdoc cref="VersionRequest.AsOf" />
        public long? AsOf { get; init; }

        /// <summary>Whether the value is a default, which leaves an existing field unchanged. The reply is then <see cref="Items"/>.</summary>
        public bool IsDefault { get; init; }
    }

    /// <summary>Add to a counter; answered with <see cref="Total"/>.</summary>
    public sealed record Count(string Name, long Amount) : IWrite;

    /// <summary>Answered with <see cref="ExportedCounter"/>.</summary>
    public sealed record ExportCounter(string Name) : ICommand;

    /// <summary>The value of a counter, and the signed entries that it is computed from.</summary>
    public sealed record ExportedCounter(long Value, ImmutableArray<RawJson> Entries);

    /// <summary>Merge exported entries; answered with <see cref="MergedCounter"/>.</summary>
    public sealed record MergeCounter(string Name, ImmutableArray<RawJson> Entries) : IWrite;

    /// <summary>The items of the shares in an export, and the number of its entries that cannot be decrypted.</summary>
    public sealed record MergedCounter(ImmutableHashSet<string> Shares, int Unreadable);

    /// <summary>Set a counter to an imported value; answered with <see cref="Total"/>: the difference.</summary>
    public sealed record SetCounter(string Name, long Value, ImmutableHashSet<string> Shares) : IWrite;

    /// <summary>Remove every item; answered with <see cref="Changed"/>.</summary>
    public sealed record Clear(DocumentKind Kind, string Name) : IWrite;

    /// <summary>Sent to the storage actor itself. Answered with <see cref="Done"/> when no document waits for a commit.</summary>
    public sealed record CommitDocuments : IDeadLetterSuppression;

    /// <summary>Sent to the storage actor at a stop. Answered with <see cref="Done"/> when no member is expected to fetch more documents.</summary>
    public sealed record HandOverDocuments : IDeadLetterSuppression;

    /// <summary>Follows <see cref="HandOverDocuments"/>, and ends it. Answered with <see cref="Done"/> after any warnings are logged.</summary>
    public sealed record ReportLastCopies : IDeadLetterSuppression;

    /// <summary>Reply with the current items of a map or set.</summary>
    public sealed record Items(ImmutableArray<Item> All);

    /// <summary>A field or an element.</summary>
    public sealed record Item(ulong Place, string Name, RawJson Value);

    public sealed record Total(long Value);

    public sealed record Done;

    public sealed record CaughtUp(CatchUpState State);

    /// <summary>Entries, each with the call that re-encrypts it if this peer may.</summary>
    public sealed record Stale(ImmutableArray<(StaleEntry Entry, Rewrite? Call)> All);

    /// <summary>Reports whether this peer is the only member of the home network, according to the hub and LAN discovery.</summary>
    public sealed record HomeCounted(bool IsAlone) : IDeadLetterSuppression
    {
        /// <summary>The number of other peers if all are legacy peers, which cannot synchronize documents; otherwise 0.</summary>
        public int OnlyLegacyPeers { get; init; }

        public static HomeCounted Of(FallbackProtocol.Assessed assessed) =>
            new(assessed.HubCount is { } count
                ? count <= 1 && assessed.Status.HomePeers is null or 0      // the hub does not count the members that only the LAN reaches
                : assessed.Status is { HomePeers: 0, UnreachableHomePeers: 0 });
    }

    /// <summary>Reply to a write: whether the entry existed before.</summary>
    public sealed record Changed(bool Existed);

    /// <summary>The document; null: there is none.</summary>
    public sealed record Found(Document? Document);

    /// <summary>The home network has changed.</summary>
    public sealed record MoveHome(NetworkName Network) : IDeadLetterSuppression;

    /// <summary>The mesh has begun to connect.</summary>
    public sealed record Connecting : IDeadLetterSuppression;

    /// <summary>The home network's actors started or restarted, so the storage actor must register with the router.</summary>
    public sealed record RouterStarted : IDeadLetterSuppression;
}
