using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>
/// A document store that is replicated among the members of the home network. Documents persist until they are deleted, even while their writers are
/// offline.
/// </summary>
/// <remarks>
/// <para>
/// A member holds all documents of the buckets that it keeps. Reading, writing and listing therefore need no other peer, and also work before the
/// mesh connects and during a fallback to the global network. Members synchronize when they connect to each other.
/// </para>
/// <para>
/// A name without an owner refers to this peer's document if one exists, and otherwise to the shared document. The full names <c>@{owner}/name</c>
/// and <c>!{owner}/name</c>, as in <see cref="Document.Name"/>, refer to the same document on every peer.
/// </para>
/// </remarks>
[SuppressMessage("ApiDesign", "RS0026", Justification = "Each generic overload has a lower priority or needs a type argument.")]
public interface IMeshStorage
{
    /// <summary>The network that the documents belong to. This is always the home network.</summary>
    NetworkName NetworkName { get; }

    /// <summary>The number of local changes that no other member is known to have received yet.</summary>
    int PendingCount { get; }

    /// <summary>Whether this peer has caught up with the documents of its network. Readiness checks wait for this.</summary>
    CatchUpState CatchUp => CatchUpState.Alone;

    /// <summary>Gets the storage of a bucket. Each bucket has its own names, and only the members that keep it store it.</summary>
    /// <remarks>Calls fail with <see cref="MeshErrors.BucketNotKept"/> unless the bucket is in <see cref="MeshOptions.Buckets"/>.</remarks>
    /// <param name="name">1 to 64 characters without white space or <c>* , = :</c>. <see cref="IPeerPigeonMesh.Storage"/> is <c>default</c>.</param>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadKey"/>: the name is invalid.</exception>
    IMeshStorage Bucket(string name);

    /// <summary>Waits until <see cref="CatchUp"/> is no longer pending.</summary>
    /// <param name="timeout">The maximum time to wait, at most one day.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The resulting state, or <see cref="CatchUpState.Pending"/> if the timeout elapsed.</returns>
    Task<CatchUpState> WaitUntilCaughtUpAsync(TimeSpan timeout, CancellationToken cancellationToken = default) => Task.FromResult(CatchUp);

    /// <summary>Waits until other members have stored on disk every write and deletion that has completed on this peer.</summary>
    /// <remarks>
    /// It covers this bucket, including the changes from before a restart. A leaf cannot rely on other leaves for copies. Asking for more than three
    /// permanently raises the number of custodians of this peer's private documents. The call fails if a document has already expired on arrival.
    /// </remarks>
    /// <param name="members">The number of members required, from 1 to 1,000. Only members with a state directory count.</param>
    /// <param name="timeout">The maximum time to wait, at most one day.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="MeshException">
    /// <see cref="MeshErrors.NotAcknowledged"/>: the timeout elapsed. The writes are kept and continue to replicate.
    /// </exception>
    Task WaitForCopiesAsync(int members, TimeSpan timeout, CancellationToken cancellationToken = default);

    /// <summary>Writes a document. Completes when it is stored locally, on disk if the mesh has a state directory.</summary>
    /// <remarks>Other members receive the document immediately, or as soon as they connect.</remarks>
    /// <exception cref="MeshException">
    /// <see cref="MeshErrors.BadKey"/>, <see cref="MeshErrors.BadContent"/>, <see cref="MeshErrors.TooLarge"/>, <see cref="MeshErrors.NotOwner"/>,
    /// <see cref="MeshErrors.Frozen"/>, <see cref="MeshErrors.StoreFull"/>; <see cref="MeshErrors.Conflict"/>: the current version does not match
    /// <see cref="StoreOptions.IfVersion"/>; <see cref="MeshErrors.NoState"/>: the document is not shared and has no time to live, and the mesh has
    /// no state directory to keep its owner's id.
    /// </exception>
    /// <example>
    /// <code>
    /// await mesh.Storage.StoreAsync("vat", 19, new StoreOptions { Space = DocumentSpace.Shared });
    /// </code>
    /// </example>
    Task<Document> StoreAsync(string name, JToken value, StoreOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Writes any value as a JSON document.</summary>
    /// <inheritdoc cref="StoreAsync(string, JToken, StoreOptions?, CancellationToken)" />
    [OverloadResolutionPriority(-1)]
    async Task<Document> StoreAsync<T>(string name, T value, StoreOptions? options = null, CancellationToken cancellationToken = default) =>
        await StoreAsync(name, OmittedMembers.Track(value, serializer: null, ApplicationJson.ToToken), options, cancellationToken);

    /// <summary>Supplies the default of a document, and returns the document: the existing one, or else the default.</summary>
    /// <remarks>
    /// A default loses to every other write, whenever and wherever that is made, so every member can call this at startup, even offline. Of two
    /// defaults the earlier wins. Unless the options name another space, the default is <see cref="DocumentSpace.Shared"/>.
    /// </remarks>
    /// <exception cref="MeshException">The error codes of writing and of reading a document.</exception>
    Task<Document> StoreDefaultAsync<T>(string name, T value, StoreOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Reads a document. While the peer is joining its network, a read that finds nothing waits until it has caught up.</summary>
    /// <remarks>
    /// A private document that this peer does not store is requested from its holders. The call fails with <c>busy</c> if none answers within
    /// 5 seconds. A peer without any link reports such a document as absent.
    /// </remarks>
    /// <returns>The document, or null if it does not exist or was deleted.</returns>
    /// <exception cref="MeshException">
    /// <see cref="MeshErrors.BadKey"/>; <see cref="MeshErrors.NotReadable"/>: the document is encrypted for other peers;
    /// <see cref="MeshErrors.Busy"/>: the document is large and some of its parts have not arrived yet, or catching up takes minutes;
    /// <c>network_changed</c>: the home network changed while the read waited.
    /// </exception>
    Task<Document?> GetAsync(string name, DocumentOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Reads a document and deserializes its value to <typeparamref name="T"/>.</summary>
    /// <returns>The value, or null if the document does not exist. A value type without null fails with <c>not_found</c> then.</returns>
    /// <exception cref="Newtonsoft.Json.JsonException">The value cannot be converted to that type.</exception>
    /// <exception cref="MeshException">See <see cref="GetAsync(string, DocumentOptions?, CancellationToken)"/> for the error codes.</exception>
    async Task<T?> GetAsync<T>(string name, DocumentOptions? options = null, CancellationToken cancellationToken = default) =>
        await GetAsync(name, options, cancellationToken) is { } found ? found.GetValue<T>() : ApplicationJson.Missing<T>("document", name);

    /// <summary>Reads, modifies and writes a document with optimistic concurrency, checked against the local replica.</summary>
    /// <remarks>
    /// If two peers update concurrently, the later update wins and the other appears in <see cref="Document.Conflicts"/>. Further updates then fail
    /// until <c>StoreAsync</c> writes a merged value. A map, a set or a counter merges concurrent changes by itself.
    /// </remarks>
    /// <param name="name">The name of the document. It does not have to exist.</param>
    /// <param name="change">
    /// Receives the current value, or null if there is none, and returns the new value. Return null to write nothing. It runs again if another
    /// write comes first.
    /// </param>
    /// <param name="options">The space of the document, a new time to live, and the version that it must have.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The current document.</returns>
    /// <exception cref="MeshException">
    /// The codes of <see cref="StoreAsync"/>; <see cref="MeshErrors.Conflict"/>: the document has <see cref="Document.Conflicts"/>.
    /// </exception>
    Task<DocumentUpdate> UpdateAsync(
        string name, Func<JToken?, JToken?> change, StoreOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Updates a document as a <typeparamref name="T"/>, and keeps the stored fields that this type does not know, at every depth. A changed list
    /// item inherits those of the former item that it most resembles, or else of the item at its position if no item was added, removed or moved.
    /// To inherit nothing, remove the item in one update and add the new one in the next.
    /// </summary>
    /// <inheritdoc cref="UpdateAsync(string, Func{JToken?, JToken?}, StoreOptions?, CancellationToken)" />
    /// <exception cref="MeshException"><see cref="MeshErrors.NotFound"/>: there is no such document, and the type cannot be null.</exception>
    /// <exception cref="Newtonsoft.Json.JsonException">The stored value cannot be converted to that type.</exception>
    [OverloadResolutionPriority(-1)]
    Task<DocumentUpdate> UpdateAsync<T>(
        string name, Func<T?, T?> change, StoreOptions? options = null, CancellationToken cancellationToken = default) =>
        UpdateAsync(name, TypedUpdate.Of(name, change, serializer: null), options, cancellationToken);

    /// <summary>Deletes a document. The deletion also wins over changes that an offline member made in the meantime.</summary>
    /// <returns>True if the document existed.</returns>
    /// <exception cref="MeshException">See <see cref="StoreAsync"/> for the error codes.</exception>
    Task<bool> DeleteAsync(string name, DocumentOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Grants a peer read access to a private document of this peer. The access lasts as long as the reader keeps its key.</summary>
    /// <exception cref="MeshException">
    /// The codes of <see cref="StoreAsync"/>; <see cref="MeshErrors.NotEncrypted"/>: this peer has never seen the reader, or the reader has an
    /// explicit id and therefore no key; <see cref="MeshErrors.NotFound"/>: the private document does not exist.
    /// </exception>
    Task<Document> GrantAsync(string name, PeerId reader, CancellationToken cancellationToken = default);

    /// <summary>
    /// Revokes a peer's read access to a private document. The peer keeps what it has already read or stored, but cannot read later versions.
    /// </summary>
    /// <remarks>
    /// A revocation wins over a concurrent grant. A restored backup may lack a revocation, so a restarted owner sends no new versions of documents
    /// with other readers until it has synchronized.
    /// </remarks>
    /// <exception cref="MeshException">See <see cref="GrantAsync"/> for the error codes.</exception>
    Task<Document> RevokeAsync(string name, PeerId reader, CancellationToken cancellationToken = default);

    /// <summary>Lists one page of documents, ordered by name.</summary>
    /// <remarks>It includes only the private documents that this peer stores. While the peer is joining, the list can be incomplete.</remarks>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadKey"/>: <see cref="DocumentQuery.After"/> is not a valid name.</exception>
    Task<DocumentPage> ListAsync(DocumentQuery? query = null, CancellationToken cancellationToken = default);

    /// <summary>Gets a replicated map that all members can change concurrently.</summary>
    ISharedMap Map(string name);

    /// <summary>Gets a replicated set that all members can change concurrently.</summary>
    ISharedSet Set(string name);

    /// <summary>Gets a replicated counter that all members can change concurrently.</summary>
    ISharedCounter Counter(string name);

    /// <summary>Streams future document changes until the enumeration ends. Rapid changes of one document are coalesced into the last one.</summary>
    /// <param name="prefix">The name prefix to match, as in <see cref="DocumentQuery.Prefix"/>. An empty prefix matches all documents.</param>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    IAsyncEnumerable<DocumentChange> SubscribeAsync(string prefix = "", CancellationToken cancellationToken = default);

    /// <summary>
    /// Streams every existing document, and then future changes like <see cref="SubscribeAsync"/>. A version may be reported twice.
    /// </summary>
    /// <inheritdoc cref="SubscribeAsync" path="/param" />
    /// <example>
    /// <code>
    /// await foreach (DocumentChange change in mesh.Storage.WatchAsync("vat", stop))
    ///     Console.WriteLine(change.Document?.Value);
    /// </code>
    /// </example>
    IAsyncEnumerable<DocumentChange> WatchAsync(string prefix = "", CancellationToken cancellationToken = default) =>
        Watches.Documents(this, prefix, SubscribeAsync(prefix, cancellationToken), cancellationToken);

    /// <summary>Gets the space used by each bucket and owner, the names of all maps, sets and counters, and who keeps each bucket.</summary>
    Task<StorageUsage> GetUsageAsync(CancellationToken cancellationToken = default);

    /// <summary>Removes an owner's documents from all buckets of this peer, and rejects them from now on. Other members keep their copies.</summary>
    /// <remarks>It also erases the owner's durable messages that wait here, which may be the last copies if the owner is gone.</remarks>
    /// <returns>The number of documents removed.</returns>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadPeerId"/>: the owner is this peer; <see cref="MeshErrors.StoreFull"/>.</exception>
    Task<int> BlockOwnerAsync(PeerId owner, CancellationToken cancellationToken = default);

    /// <summary>Accepts the documents of a blocked owner again. They are restored if other members still have them.</summary>
    Task UnblockOwnerAsync(PeerId owner, CancellationToken cancellationToken = default);

    /// <summary>
    /// Re-encrypts all entries that this peer may write, in all of its buckets, with the newest network key. Lists those that still use an older key.
    /// </summary>
    /// <exception cref="MeshException">
    /// <see cref="MeshErrors.Conflict"/>: the newest key is not in use yet; <see cref="MeshErrors.StoreFull"/>.
    /// </exception>
    Task<ReencryptionResult> ReencryptAsync(CancellationToken cancellationToken = default);

    /// <summary>Removes the documents and counter shares that departed members have left behind. Counters keep their values.</summary>
    /// <remarks>
    /// Other members remove the documents only if they list this peer in <c>storage.operators</c>, or if it is an admin of a managed network.
    /// An owner that returns restores its documents.
    /// This peer absorbs the shares of counters after a grace period, so additions that it has not received yet still count.
    /// </remarks>
    /// <exception cref="MeshException">
    /// <see cref="MeshErrors.NotConnected"/>: the peer does not know the members yet, or has to compare with one first;
    /// <see cref="MeshErrors.Conflict"/>: it is a leaf, or a named owner is present; <see cref="MeshErrors.NotOwner"/>: it has no key.
    /// </exception>
    Task<PruneResult> PruneAsync(PruneOptions? options = null, CancellationToken cancellationToken = default);
}
