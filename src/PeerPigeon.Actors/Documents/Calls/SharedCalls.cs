using System.Buffers;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>The base class of the shared map, set and counter. It turns each call into a command for the storage actor.</summary>
/// <param name="kind">The kind of shared value.</param>
internal abstract class SharedCalls<T>(StorageCalls storage, DocumentKind kind, string name) : ISharedValue<T>
{
    public string Name => name;

    /// <summary>Whether values are read as <see cref="RawTokens"/>, for a caller that only prints them.</summary>
    public bool ReadsRaw { get; set; }

    public abstract Task<T> GetAsync(CancellationToken cancellationToken = default);

    public Task ClearAsync(CancellationToken cancellationToken = default) =>
        AskAsync<StorageProtocol.Changed>(new StorageProtocol.Clear(kind, name), cancellationToken);

    public IAsyncEnumerable<T> SubscribeAsync(CancellationToken cancellationToken = default) =>
        ReadAsync(AddFeed(), startsWithState: false, cancellationToken);

    public IAsyncEnumerable<T> WatchAsync(CancellationToken cancellationToken = default) =>
        ReadAsync(AddFeed(), startsWithState: true, cancellationToken);

    /// <inheritdoc cref="StorageCalls.InCurrentNetwork" />
    protected StorageCalls InCurrentNetwork() => storage.InCurrentNetwork();

    /// <summary>
    /// Creates the function that reads the value for one subscription. It takes the places of the changed items, or null if any may have changed.
    /// </summary>
    protected virtual Func<IReadOnlyCollection<ulong>?, CancellationToken, Task<T>> Follow() => (_, stop) => GetAsync(stop);

    /// <summary>Creates a reader that loads all items on its first call, and only the changed items afterwards.</summary>
    /// <param name="apply">Computes the new value from the previous one, the removed items and the added items.</param>
    /// <param name="empty">The value without items.</param>
    protected Func<IReadOnlyCollection<ulong>?, CancellationToken, Task<T>> FollowItems(
        Func<T, IReadOnlyList<StorageProtocol.Item>, IReadOnlyList<StorageProtocol.Item>, T> apply, T empty)
    {
        Dictionary<ulong, StorageProtocol.Item> known = [];
        T value = empty;
        bool isFirst = true;
        return async (places, stop) =>
        {
            places = isFirst ? null : places;
            ImmutableArray<StorageProtocol.Item> added = places is null
                ? (await ReadAllAsync<StorageProtocol.Items>(new StorageProtocol.GetItems(kind, name), static items => items.All.IsEmpty, stop)).All
                : (await AskAsync<StorageProtocol.Items>(new StorageProtocol.GetItems(kind, name, places), stop)).All;
            isFirst = false;
            List<StorageProtocol.Item> removed = [];
            foreach (ulong place in places ?? [.. known.Keys])
            {
                if (known.Remove(place, out StorageProtocol.Item? item))
                    removed.Add(item);
            }

            foreach (StorageProtocol.Item item in added)
                known[item.Place] = item;
            value = apply(value, removed, added);
            return value;
        };
    }

    protected Task<TAnswer> AskAsync<TAnswer>(StorageProtocol.ICommand command, CancellationToken stop) => storage.AskAsync<TAnswer>(command, stop);

    /// <summary>Reads the whole value. A joining peer first waits for the items of other members.</summary>
    protected Task<TAnswer> ReadAllAsync<TAnswer>(StorageProtocol.ICommand command, Func<TAnswer, bool> isEmpty, CancellationToken stop) =>
        storage.Reads.ReadAsync<TAnswer>(command, answer => isEmpty(answer) ? CatchUpReads.Finding.Nothing : CatchUpReads.Finding.Partial, stop);

    /// <summary>Reads one item. A joining peer that lacks it first waits for the items of other members.</summary>
    protected async Task<StorageProtocol.Item?> FindAsync(string item, CancellationToken stop)
    {
        StorageProtocol.Items found = await storage.Reads.ReadAsync<StorageProtocol.Items>(
            new StorageProtocol.GetItem(kind, name, item),
            static items => items.All.IsEmpty ? CatchUpReads.Finding.Nothing : CatchUpReads.Finding.Complete, stop);
        return found.All.FirstOrDefault();
    }

    protected JToken TokenOf(StorageProtocol.Item item) => ReadsRaw ? RawTokens.Of(item.Value) : item.Value.ToToken();

    protected async Task<bool> SetAsync(string item, RawJson value, CancellationToken stop) =>
        (await AskAsync<StorageProtocol.Changed>(new StorageProtocol.SetItem(kind, name, item, value), stop)).Existed;

    // A subscription begins at the call, not when enumeration starts.
    private SharedFeed AddFeed()
    {
        SharedFeed feed = new(storage.Scope, kind, name) { Switches = storage.Switches };
        storage.Feeds.Add(feed);
        return feed;
    }

    private async IAsyncEnumerable<T> ReadAsync(SharedFeed feed, bool startsWithState, [EnumeratorCancellation] CancellationToken stop)
    {
        storage.Feeds.Hold(feed);
        if (startsWithState)
            feed.Invalidate();
        using CancellationTokenRegistration ending = storage.OnShutdown(feed.Complete);
        try
        {
            if (!await storage.WaitUntilReadableAsync(stop))
                yield break;
            Func<IReadOnlyCollection<ulong>?, CancellationToken, Task<T>> read = Follow();
            long switches = storage.Switches;
            while (await feed.WaitAsync(stop))
            {
                IReadOnlyCollection<ulong>? places = feed.Take();
                if (await Watches.UntilCaughtUpAsync(() => read(places, stop)) is not (true, var value))
                    break;
                if (switches == storage.Switches)
                {
                    yield return value;
                    continue;
                }

                // The value may be of the former network, or have items of both.
                switches = storage.Switches;
                feed.Invalidate();
            }
        }
        finally
        {
            storage.Feeds.Remove(feed);
        }
    }
}

/// <inheritdoc cref="ISharedMap" />
internal sealed class SharedMap(StorageCalls storage, string name)
    : SharedCalls<ImmutableSortedDictionary<string, JToken>>(storage, DocumentKind.Map, name), ISharedMap
{
    public async Task<JToken?> GetFieldAsync(string field, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(field);
        return await FindAsync(field, cancellationToken) is { } item ? TokenOf(item) : null;
    }

    public Task SetAsync(string field, JToken value, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(field);
        ArgumentNullException.ThrowIfNull(value);
        return SetAsync(field, ApplicationJson.Write(value), cancellationToken);
    }

    public async Task<JToken> SetDefaultAsync(string field, JToken value, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(field);
        ArgumentNullException.ThrowIfNull(value);
        StorageProtocol.SetItem command = new(DocumentKind.Map, Name, field, ApplicationJson.Write(value)) { IsDefault = true };
        return (await AskAsync<StorageProtocol.Items>(command, cancellationToken)).All[0].Value.ToToken();
    }

    public Task<bool> RemoveAsync(string field, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(field);
        return SetAsync(field, default(RawJson), cancellationToken);
    }

    public override Task<ImmutableSortedDictionary<string, JToken>> GetAsync(CancellationToken cancellationToken = default) =>
        Follow()(null, cancellationToken);

    public async Task<ImmutableArray<JToken>> GetConflictsAsync(string field, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(field);
        StorageProtocol.Items items = await AskAsync<StorageProtocol.Items>(new StorageProtocol.GetConflicts(Name, field), cancellationToken);
        return [.. items.All.Select(TokenOf)];
    }

    protected override Func<IReadOnlyCollection<ulong>?, CancellationToken, Task<ImmutableSortedDictionary<string, JToken>>> Follow() => FollowItems(
        (map, removed, added) =>
            map.RemoveRange(removed.Select(item => item.Name)).SetItems(added.Select(item => KeyValuePair.Create(item.Name, TokenOf(item)))),
        ImmutableSortedDictionary.Create<string, JToken>(StringComparer.Ordinal));
}

/// <inheritdoc cref="ISharedSet" />
internal sealed class SharedSet(StorageCalls storage, string name) : SharedCalls<ImmutableArray<JToken>>(storage, DocumentKind.Set, name), ISharedSet
{
    public async Task<bool> ContainsAsync(JToken element, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(element);
        RawJson value = ApplicationJson.Write(element);
        SharedSet home = new(InCurrentNetwork(), Name);
        string item = await home.ItemOfAsync(value, cancellationToken);
        if (await home.FindAsync(item, cancellationToken) is { } found)
            return CanonicalJson.AreEqual(found.Value, value);

        // While the read waited, the element may have arrived under its former item.
        return await home.ItemOfAsync(value, cancellationToken) != item;
    }

    public async Task<bool> AddAsync(JToken element, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(element);
        RawJson value = ApplicationJson.Write(element);
        return !await ChangeAsync(value, value, cancellationToken);
    }

    public async Task<bool> RemoveAsync(JToken element, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(element);
        return await ChangeAsync(ApplicationJson.Write(element), default, cancellationToken);
    }

    public override Task<ImmutableArray<JToken>> GetAsync(CancellationToken cancellationToken = default) => Follow()(null, cancellationToken);

    protected override Func<IReadOnlyCollection<ulong>?, CancellationToken, Task<ImmutableArray<JToken>>> Follow()
    {
        SortedDictionary<(string Text, ulong Place), JToken> elements = new(Comparer<(string Text, ulong Place)>.Create(
            static (left, right) => string.CompareOrdinal(left.Text, right.Text) is not 0 and var order ? order : left.Place.CompareTo(right.Place)));
        return FollowItems(
            (_, removed, added) =>
            {
                foreach (StorageProtocol.Item item in removed)
                    elements.Remove((item.Value.ToString(), item.Place));
                foreach (StorageProtocol.Item item in added)
                    elements[(item.Value.ToString(), item.Place)] = TokenOf(item);
                return [.. elements.Values];
            },
            []);
    }

    private async Task<bool> ChangeAsync(RawJson element, RawJson value, CancellationToken stop)
    {
        SharedSet home = new(InCurrentNetwork(), Name);
        return await home.SetAsync(await home.ItemOfAsync(element, stop), value, stop);
    }

    // It never waits for other members, because a write must not.
    private async Task<StorageProtocol.Item?> FindLocallyAsync(string item, CancellationToken stop)
    {
        try
        {
            return (await AskAsync<StorageProtocol.Items>(new StorageProtocol.GetItem(DocumentKind.Set, Name, item), stop)).All.FirstOrDefault();
        }
        catch (MeshException unreadable) when (unreadable.Code == MeshErrors.NotReadable)
        {
            return null;
        }
    }

    // An element's item name is its canonical hash, so that the order of an object's fields does not matter.
    private async Task<string> ItemOfAsync(RawJson value, CancellationToken stop)
    {
        if (!CanonicalJson.TryHash(value, out string? hash, out Rejection rejection))
            throw new MeshException(MeshErrors.BadContent, $"the element cannot be compared with others: {rejection.Detail}");
        if (ExactNumbers.BeyondDouble(value) is null)
            return hash;

        // Version 0.2.0 hashes numbers as doubles, so it files such an element under the item of its rounded value.
        ArrayBufferWriter<byte> rounded = new();
        CanonicalJson.TryWrite(value, rounded, out _);
        string former = Convert.ToHexStringLower(SHA256.HashData(rounded.WrittenSpan));
        return await FindLocallyAsync(former, stop) is { } item && CanonicalJson.AreEqual(item.Value, value) ? former : hash;
    }
}

/// <inheritdoc cref="ISharedCounter" />
internal sealed class SharedCounter(StorageCalls storage, string name) : SharedCalls<long>(storage, DocumentKind.Counter, name), ISharedCounter
{
    public async Task<long> AddAsync(long amount = 1, CancellationToken cancellationToken = default) =>
        (await AskAsync<StorageProtocol.Total>(new StorageProtocol.Count(Name, amount), cancellationToken)).Value;

    public override async Task<long> GetAsync(CancellationToken cancellationToken = default) =>
        (await ReadAllAsync<StorageProtocol.Total>(new StorageProtocol.GetTotal(Name), static total => total.Value == 0, cancellationToken)).Value;
}
