using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Documents that the members of the home network share. They live until they are deleted, also while their writers are away.</summary>
/// <remarks>
/// <para>
/// Every member that takes part has all documents of the network. So reading, writing and listing work without any other peer, before the mesh is
/// connected and while it is away in the global network; the members compare what they have once they meet.
/// </para>
/// <para>
/// A name without an owner means the document of this peer, if there is one, and else the shared one. <c>@{owner}/name</c> and
/// <c>!{owner}/name</c>, as <see cref="Document.Name"/> has them, mean one document from everywhere.
/// </para>
/// </remarks>
public interface IMeshStorage
{
    /// <summary>The network of these documents: home.</summary>
    NetworkName NetworkName { get; }

    /// <summary>Changes made here that no other member is known to have yet.</summary>
    int PendingCount { get; }

    /// <summary>Whether this peer has the documents that its network has. Readiness checks wait for that.</summary>
    CatchUpState CatchUp => CatchUpState.Alone;

    /// <summary>Waits until <see cref="CatchUp"/> is no longer pending.</summary>
    /// <param name="timeout">At most a day.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The state then; <see cref="CatchUpState.Pending"/> if the timeout came first.</returns>
    Task<CatchUpState> WaitUntilCaughtUpAsync(TimeSpan timeout, CancellationToken cancellationToken = default) => Task.FromResult(CatchUp);

    /// <summary>Waits until every write and deletion that has completed at this peer is on the disks of other members.</summary>
    /// <param name="members">How many, from 1. Only members with a state directory count.</param>
    /// <param name="timeout">At most a day.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="MeshException"><see cref="MeshErrors.NotAcknowledged"/>: the timeout came first. The writes stay, and still spread.</exception>
    Task WaitForCopiesAsync(int members, TimeSpan timeout, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Writes a document. Completes when it is here: on the disk, if the mesh has a state directory.</summary>
    /// <remarks>Others get it at once, or when there are any.</remarks>
    /// <exception cref="MeshException">
    /// <see cref="MeshErrors.BadKey"/>, <see cref="MeshErrors.BadContent"/>, <see cref="MeshErrors.TooLarge"/>, <see cref="MeshErrors.NotOwner"/>,
    /// <see cref="MeshErrors.Frozen"/>, <see cref="MeshErrors.StoreFull"/>; <see cref="MeshErrors.Conflict"/>: it is not the version that
    /// <see cref="StoreOptions.IfVersion"/> names.
    /// </exception>
    Task<Document> StoreAsync(string name, JToken value, StoreOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Reads a document; null: there is none, or it was deleted.</summary>
    /// <exception cref="MeshException">
    /// <see cref="MeshErrors.BadKey"/>; <see cref="MeshErrors.NotReadable"/>: it is for others; <see cref="MeshErrors.Busy"/>: it is large, and
    /// parts of it are still on their way.
    /// </exception>
    Task<Document?> GetAsync(string name, DocumentOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Reads the value of a document as a type of your own; the default of that type: there is none.</summary>
    /// <exception cref="Newtonsoft.Json.JsonException">It is something else.</exception>
    /// <exception cref="MeshException">As <see cref="GetAsync(string, DocumentOptions?, CancellationToken)"/>.</exception>
    async Task<T?> GetAsync<T>(string name, DocumentOptions? options = null, CancellationToken cancellationToken = default) =>
        await GetAsync(name, options, cancellationToken) is { } found ? found.GetValue<T>() : default;

    /// <summary>Reads a document, changes it, and writes it if nobody was faster, as far as this peer has heard.</summary>
    /// <remarks>
    /// Of two concurrent writes the later one wins, and the other is in <see cref="Document.Conflicts"/>. Where both changes are to stay, use a map,
    /// a set or a counter.
    /// </remarks>
    /// <param name="name">The document; it need not be there.</param>
    /// <param name="change">Gets the value, or null, and gives the new one; null: nothing is written.</param>
    /// <param name="options">Its time to live, and its space if it is not there yet.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The document as it is now. With <see cref="DocumentUpdate.IsConflict"/> somebody else wrote it meanwhile: update that.</returns>
    /// <exception cref="MeshException">As <see cref="StoreAsync"/>, conflicts apart.</exception>
    Task<DocumentUpdate> UpdateAsync(
        string name, Func<JToken?, JToken?> change, StoreOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Deletes a document. It does not return, also not by a member that was away and changed it meanwhile.</summary>
    /// <returns>Whether there was one.</returns>
    /// <exception cref="MeshException">As <see cref="StoreAsync"/>, as far as it applies.</exception>
    Task<bool> DeleteAsync(string name, DocumentOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Lets a peer read a private document of this peer, from now on and as long as it has its key.</summary>
    /// <exception cref="MeshException">
    /// As <see cref="StoreAsync"/>; <see cref="MeshErrors.NotEncrypted"/>: the peer was never seen here, or has no key, because its id was given;
    /// <see cref="MeshErrors.NotFound"/>: there is no such private document.
    /// </exception>
    Task<Document> GrantAsync(string name, PeerId reader, CancellationToken cancellationToken = default);

    /// <summary>Lets a peer read a private document no more. What it has read, or kept, it still has; later versions it cannot read.</summary>
    /// <exception cref="MeshException">As <see cref="GrantAsync"/>.</exception>
    Task<Document> RevokeAsync(string name, PeerId reader, CancellationToken cancellationToken = default);

    /// <summary>Lists documents by name, a page at a time.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadKey"/>: <see cref="DocumentQuery.After"/> is no name.</exception>
    Task<DocumentPage> ListAsync(DocumentQuery? query = null, CancellationToken cancellationToken = default);

    /// <summary>A map that every member changes.</summary>
    ISharedMap Map(string name);

    /// <summary>A set that every member changes.</summary>
    ISharedSet Set(string name);

    /// <summary>A counter that every member changes.</summary>
    ISharedCounter Counter(string name);

    /// <summary>Tells of changes from now on, until the enumeration ends. Of several quick changes of one document it tells the last.</summary>
    /// <param name="prefix">What the names begin with; empty: all documents. As in <see cref="DocumentQuery.Prefix"/>.</param>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    IAsyncEnumerable<DocumentChange> SubscribeAsync(string prefix = "", CancellationToken cancellationToken = default);

    /// <summary>Tells of every document that is there, and then of changes as <see cref="SubscribeAsync"/> does. It may tell a version twice.</summary>
    /// <inheritdoc cref="SubscribeAsync" path="/param" />
    IAsyncEnumerable<DocumentChange> WatchAsync(string prefix = "", CancellationToken cancellationToken = default) =>
        Watches.Documents(this, prefix, SubscribeAsync(prefix, cancellationToken), cancellationToken);

    /// <summary>Says what fills the store, and names all maps, sets and counters.</summary>
    Task<StorageUsage> GetUsageAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Drops all documents of an owner from this peer, and takes none of them again. Other members keep theirs.</summary>
    /// <returns>How many were dropped.</returns>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadPeerId"/>: it is this peer; <see cref="MeshErrors.StoreFull"/>.</exception>
    Task<int> BlockOwnerAsync(PeerId owner, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Takes an owner's documents again, as far as other members still have them.</summary>
    Task UnblockOwnerAsync(PeerId owner, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Encrypts everything that this peer may write with the newest network key, and lists what is left.</summary>
    /// <exception cref="MeshException">
    /// <see cref="MeshErrors.Conflict"/>: the newest key is not in use yet; <see cref="MeshErrors.StoreFull"/>.
    /// </exception>
    Task<ReencryptionResult> ReencryptAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();
}
