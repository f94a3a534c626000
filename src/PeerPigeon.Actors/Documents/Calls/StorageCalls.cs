using System.Runtime.CompilerServices;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Mesh;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Implements <see cref="IMeshStorage"/>: turns each call into a command for the storage actor.</summary>
/// <param name="view">Provides the home network and the storage status.</param>
/// <param name="messaging">Fetches the keys of readers.</param>
/// <param name="bucket">The bucket; null for the default one.</param>
internal sealed partial class StorageCalls(MeshCalls calls, MeshView view, MessagingCalls messaging, BucketName? bucket = null) : IMeshStorage
{
    /// <summary>The bucket that the calls refer to.</summary>
    internal BucketName Scope { get; } = bucket ?? BucketName.Default;

    public NetworkName NetworkName => BoundTo ?? view.Status.OriginalNetworkName;

    public int PendingCount => State?.PendingCount ?? 0;

    public CatchUpState CatchUp => (State ?? view.Documents.Find(BucketName.DefaultId))?.CatchUp ?? CatchUpState.Pending;

    /// <summary>Null if the bucket has no store.</summary>
    internal BucketState? State => view.Documents.Find(Id);

    internal CatchUpReads Reads => field ??= new(this, calls, view);

    /// <inheritdoc cref="Networks.OverlayView.Switches" />
    internal long Switches => view.Overlay.Switches;

    private NetworkName? BoundTo { get; init; }

    private ulong Id => Scope.IsDefault ? BucketName.DefaultId : Scope.IdIn(view.Networks?.Find(NetworkName));

    public IMeshStorage Bucket(string name) => new StorageCalls(calls, view, messaging, BucketName.Parse(Checked(name)));

    public async Task<CatchUpState> WaitUntilCaughtUpAsync(TimeSpan timeout, CancellationToken cancellationToken = default) =>
        (await AskAsync<StorageProtocol.CaughtUp>(new StorageProtocol.AwaitCatchUp(Checked(timeout)), cancellationToken)).State;

    public Task WaitForCopiesAsync(int members, TimeSpan timeout, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(members, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(members, 1000);
        return AskAsync<StorageProtocol.Done>(new StorageProtocol.AwaitCopies(members, Checked(timeout)), cancellationToken);
    }

    public Task<StorageUsage> GetUsageAsync(CancellationToken cancellationToken = default) =>
        AskAsync<StorageUsage>(new StorageProtocol.GetUsage(), cancellationToken);

    public async Task<int> BlockOwnerAsync(PeerId owner, CancellationToken cancellationToken = default) =>
        (int)(await AskAsync<StorageProtocol.Total>(new StorageProtocol.Block(owner, IsBlocked: true), cancellationToken)).Value;

    public Task UnblockOwnerAsync(PeerId owner, CancellationToken cancellationToken = default) =>
        AskAsync<StorageProtocol.Total>(new StorageProtocol.Block(owner, IsBlocked: false), cancellationToken);

    public async Task<Document> StoreAsync(string name, JToken value, StoreOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(value);
        RawJson json = Admit(value);
        StorageProtocol.Store store = new(name, json, options ?? StoreOptions.Default) { Omitted = OmittedMembers.Of(value, json) };
        return (await FindAsync(store, cancellationToken))!;
    }

    async Task<Document> IMeshStorage.StoreAsync<T>(string name, T value, StoreOptions? options, CancellationToken cancellationToken) =>
        await StoreAsync(name, OmittedMembers.Track(value, view.Serializer, ApplicationJson.ToRawToken), options, cancellationToken);

    public async Task<Document> StoreDefaultAsync<T>(
        string name, T value, StoreOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        RawJson json = Admit(ApplicationJson.ToRawToken(value, view.Serializer));
        return (await FindAsync(new StorageProtocol.Store(name, json, options ?? StoreOptions.Default) { IsDefault = true }, cancellationToken))!;
    }

    public async Task<Document?> GetAsync(string name, DocumentOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        return await ReadDocumentAsync(name, options, view.Runtime.Heap is { } heap ? heap.Require : null, cancellationToken);
    }

    /// <summary>Reads a document with the given <see cref="StorageProtocol.Get.Admit"/>. A watch has none, because a refusal would end it.</summary>
    internal async Task<Document?> ReadDocumentAsync(
        string name, DocumentOptions? options, Action<long>? admit, CancellationToken cancellationToken) =>
        Bind((await Reads.ReadAsync<StorageProtocol.Found>(
            new StorageProtocol.Get(name, options ?? DocumentOptions.Default) { Admit = admit },
            static found => found.Document is null ? CatchUpReads.Finding.Nothing : CatchUpReads.Finding.Complete, cancellationToken)).Document);

    /// <inheritdoc cref="DocumentCatalogue.ReadPage" path="/summary" />
    internal async Task<Document[]> ReadPageAsync(ReadOnlyMemory<ulong> places, CancellationToken stop)
    {
        StorageProtocol.FoundPage page = await Reads.ReadAsync<StorageProtocol.FoundPage>(
            new StorageProtocol.GetPage(places), static _ => CatchUpReads.Finding.Complete, stop);
        return [.. page.Documents.Select(document => Bind(document)!)];
    }

    public Task<DocumentUpdate> UpdateAsync(
        string name, Func<JToken?, JToken?> change, StoreOptions? options = null, CancellationToken cancellationToken = default) =>
        calls.RunStepsAsync(() => view.Updates.RunAsync(InCurrentNetwork(), name, change, options ?? StoreOptions.Default, cancellationToken));

    Task<DocumentUpdate> IMeshStorage.UpdateAsync<T>(string name, Func<T?, T?> change, StoreOptions? options, CancellationToken cancellationToken)
        where T : default => UpdateAsync(name, TypedUpdate.Of(name, change, view.Serializer), options, cancellationToken);

    public async Task<bool> DeleteAsync(string name, DocumentOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        return (await AskAsync<StorageProtocol.Changed>(
            new StorageProtocol.Delete(name, options ?? DocumentOptions.Default), cancellationToken)).Existed;
    }

    public Task<Document> GrantAsync(string name, PeerId reader, CancellationToken cancellationToken = default) =>
        SetReaderAsync(name, reader, mayRead: true, cancellationToken);

    public Task<Document> RevokeAsync(string name, PeerId reader, CancellationToken cancellationToken = default) =>
        SetReaderAsync(name, reader, mayRead: false, cancellationToken);

    public Task<DocumentPage> ListAsync(DocumentQuery? query = null, CancellationToken cancellationToken = default)
    {
        query ??= new();
        ArgumentOutOfRangeException.ThrowIfLessThan(query.Limit, 1, nameof(query));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(query.Limit, 1000, nameof(query));
        return Reads.ReadAsync<DocumentPage>(
            new StorageProtocol.List(query),
            static page => page.Documents.IsEmpty ? CatchUpReads.Finding.Nothing
                : page.Documents.Any(document => document.Arrived < document.Bytes) ? CatchUpReads.Finding.Complete : CatchUpReads.Finding.Partial,
            cancellationToken);
    }

    public ISharedMap Map(string name) => new SharedMap(this, Checked(name));

    public ISharedSet Set(string name) => new SharedSet(this, Checked(name));

    public ISharedCounter Counter(string name) => new SharedCounter(this, Checked(name));

    public IAsyncEnumerable<DocumentChange> SubscribeAsync(string prefix = "", CancellationToken cancellationToken = default) =>
        ReadAsync(AddFeed(prefix), startsWithState: false, cancellationToken);

    public IAsyncEnumerable<DocumentChange> WatchAsync(string prefix = "", CancellationToken cancellationToken = default) =>
        ReadAsync(AddFeed(prefix), startsWithState: true, cancellationToken);

    /// <summary>Returns the same bucket for a call of several steps, each of which fails once the home network has changed.</summary>
    internal StorageCalls InCurrentNetwork() => BoundTo is null ? new(calls, view, messaging, Scope) { BoundTo = NetworkName } : this;

    /// <summary>The subscribers to document changes.</summary>
    internal DocumentFeeds Feeds => view.Documents.Feeds;

    /// <summary>Ends a subscription loop when the host stops, because the host may be waiting for it.</summary>
    internal CancellationTokenRegistration OnShutdown(Action complete) => view.Ending.Answers.Register(complete);

    /// <summary>Fails if the bucket is not kept, because a subscription would wait for ever.</summary>
    internal async Task RequireKeptAsync(CancellationToken stop)
    {
        view.EarlyStart.OnReader();

        // The settings are known once the mesh has started.
        if (view.Documents.Settings is null)
            await calls.Actor.WaitAsync(stop);
        if (view.Documents.Settings?.Buckets is { } buckets && !buckets.Keeps(Scope))
            throw buckets.NotKept(Scope);
    }

    /// <summary>Waits until a subscription can read. It has no deadline, so it outlasts a late admission.</summary>
    /// <returns>False if the host stops first.</returns>
    internal async Task<bool> WaitUntilReadableAsync(CancellationToken stop)
    {
        await RequireKeptAsync(stop);
        return view.Managed?.Admission is not { State: MeshRoster.Admission.Waiting } admission
            || await admission.WaitWhileAsync(state => state == MeshRoster.Admission.Waiting, view.Ending.Answers, stop);
    }

    // A subscription begins at the call, not when enumeration starts, or writes in between would be missed.
    private DocumentFeed AddFeed(string prefix)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        DocumentFeed feed = new(Scope, prefix, () => view.Runtime.Budget) { Switches = Switches };
        Feeds.Add(feed);
        return feed;
    }

    private async IAsyncEnumerable<DocumentChange> ReadAsync(DocumentFeed feed, bool startsWithState, [EnumeratorCancellation] CancellationToken stop)
    {
        Feeds.Hold(feed);
        if (startsWithState)
            feed.Invalidate();
        using CancellationTokenRegistration ending = OnShutdown(feed.Complete);
        try
        {
            if (!await WaitUntilReadableAsync(stop))
                yield break;
            while (await feed.WaitAsync(stop))
            {
                while (feed.TryTake(out DocumentChange? change))
                {
                    if (change is null)
                    {
                        await foreach (DocumentChange existing in ListExistingAsync(feed, stop))
                            yield return existing;
                    }
                    else if (change.Document is { } omitted && DocumentFeed.LacksValue(omitted))
                    {
                        if (await Watches.ReadAsync(this, change.Name, omitted.Space, stop) is { } read && omitted.NetworkName == NetworkName)
                            yield return read;
                    }
                    else if (Bind(change.Document) is not { } document || document.NetworkName == NetworkName)
                    {
                        yield return change;
                    }
                }
            }
        }
        finally
        {
            Feeds.Remove(feed);
        }
    }

    // A switch ends the listing, and the feed then asks for another.
    private async IAsyncEnumerable<DocumentChange> ListExistingAsync(DocumentFeed feed, [EnumeratorCancellation] CancellationToken stop)
    {
        long switches = Switches;
        await foreach (DocumentChange existing in Watches.Existing(this, feed.Prefix, stop))
        {
            if (feed.NeedsListing || switches != Switches)
                break;
            yield return existing;
        }

        if (switches != Switches)
            feed.Invalidate();
    }

    private static TimeSpan Checked(TimeSpan timeout)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(timeout, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(timeout, TimeSpan.FromDays(1));
        return timeout;
    }

    private static string Checked(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return name;
    }

    private async Task<Document> SetReaderAsync(string name, PeerId reader, bool mayRead, CancellationToken stop)
    {
        ArgumentNullException.ThrowIfNull(name);
        StorageCalls home = InCurrentNetwork();
        if (mayRead)
            await messaging.LearnAsync(reader, stop);
        return (await home.FindAsync(new StorageProtocol.SetReader(name, reader, mayRead), stop))!;
    }

    private async Task<Document?> FindAsync(StorageProtocol.ICommand command, CancellationToken stop) =>
        Bind((await AskAsync<StorageProtocol.Found>(command, stop)).Document);

    private RawJson Admit(JToken value)
    {
        RawJson json = ApplicationJson.Write(value);
        view.Runtime.Heap?.Require(json.Utf8.Length);
        return json;
    }

    private Document? Bind(Document? document)
    {
        foreach (Document version in document?.Conflicts.Add(document) ?? [])
            version.Json.Bind(view.Serializer);
        return document;
    }

    internal Task<T> AskAsync<T>(StorageProtocol.ICommand command, CancellationToken stop) => AskAsync<T>(command, id: null, stop);

    private Task<T> AskAsync<T>(StorageProtocol.ICommand command, ulong? id, CancellationToken stop) =>
        calls.PublishAsync<T>(new MeshProtocol.UseStorage(command) { Network = BoundTo, Bucket = Scope, BucketId = id }, stop);
}
