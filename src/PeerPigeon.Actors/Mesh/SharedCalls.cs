using System.Buffers;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>What merges, as the application uses it: each call as a command for the actor of the documents.</summary>
/// <param name="storage">Carries them.</param>
/// <param name="kind">What it is.</param>
/// <param name="name">Its name.</param>
internal abstract class SharedCalls<T>(StorageCalls storage, DocumentKind kind, string name) : ISharedValue<T>
{
    public string Name => name;

    public async Task<T> GetAsync(CancellationToken cancellationToken = default) =>
        Read(await AskAsync<StorageProtocol.Items>(new StorageProtocol.GetItems(kind, name), cancellationToken));

    public Task ClearAsync(CancellationToken cancellationToken = default) =>
        AskAsync<StorageProtocol.Changed>(new StorageProtocol.Clear(kind, name), cancellationToken);

    public IAsyncEnumerable<T> SubscribeAsync(CancellationToken cancellationToken = default)
    {
        // From the call on, not from the first element on.
        SharedFeed feed = new(kind, name);
        storage.Feeds.Add(feed);
        return ReadAsync(feed, cancellationToken);
    }

    protected abstract T Read(StorageProtocol.Items items);

    protected Task<TAnswer> AskAsync<TAnswer>(StorageProtocol.ICommand command, CancellationToken stop) => storage.AskAsync<TAnswer>(command, stop);

    protected async Task<bool> SetAsync(string item, RawJson value, CancellationToken stop) =>
        (await AskAsync<StorageProtocol.Changed>(new StorageProtocol.SetItem(kind, name, item, value), stop)).WasThere;

    private async IAsyncEnumerable<T> ReadAsync(SharedFeed feed, [EnumeratorCancellation] CancellationToken stop)
    {
        storage.Feeds.Hold(feed);
        try
        {
            while (await feed.WaitAsync(stop))
                yield return await GetAsync(stop);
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
    public Task SetAsync(string field, JToken value, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(field);
        ArgumentNullException.ThrowIfNull(value);
        return SetAsync(field, ApplicationJson.Write(value), cancellationToken);
    }

    public Task<bool> RemoveAsync(string field, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(field);
        return SetAsync(field, default(RawJson), cancellationToken);
    }

    protected override ImmutableSortedDictionary<string, JToken> Read(StorageProtocol.Items items) =>
        items.All.ToImmutableSortedDictionary(item => item.Item, item => item.Value.ToToken(), StringComparer.Ordinal);
}

/// <inheritdoc cref="ISharedSet" />
internal sealed class SharedSet(StorageCalls storage, string name) : SharedCalls<ImmutableArray<JToken>>(storage, DocumentKind.Set, name), ISharedSet
{
    public async Task<bool> AddAsync(JToken element, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(element);
        RawJson value = ApplicationJson.Write(element);
        return !await SetAsync(await ItemOfAsync(value, cancellationToken), value, cancellationToken);
    }

    public async Task<bool> RemoveAsync(JToken element, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(element);
        return await SetAsync(await ItemOfAsync(ApplicationJson.Write(element), cancellationToken), default, cancellationToken);
    }

    protected override ImmutableArray<JToken> Read(StorageProtocol.Items items) =>
        [.. items.All.OrderBy(item => item.Value.ToString(), StringComparer.Ordinal).Select(item => item.Value.ToToken())];

    // An element's item is its hash, so that the order of an object's members does not matter.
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
        StorageProtocol.Items items = await AskAsync<StorageProtocol.Items>(new StorageProtocol.GetItems(DocumentKind.Set, Name), stop);
        return items.All.Any(item => item.Item == former && CanonicalJson.AreEqual(item.Value, value)) ? former : hash;
    }
}

/// <inheritdoc cref="ISharedCounter" />
internal sealed class SharedCounter(StorageCalls storage, string name) : SharedCalls<long>(storage, DocumentKind.Counter, name), ISharedCounter
{
    public async Task<long> AddAsync(long amount = 1, CancellationToken cancellationToken = default) =>
        Read(await AskAsync<StorageProtocol.Items>(new StorageProtocol.Count(Name, amount), cancellationToken));

    protected override long Read(StorageProtocol.Items items) => items.All.Sum(item => SharedWrites.SumOf(item.Value));
}
