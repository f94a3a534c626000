using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Documents;

/// <summary>The stores of one home network by bucket id. It creates them, and bounds their number on a member that keeps all buckets.</summary>
/// <remarks>The default bucket always has a store, because durable messages and local notes live in it.</remarks>
internal sealed class BucketTable
{
    private static readonly TimeSpan IdleAfter = TimeSpan.FromMinutes(1), WarnEvery = TimeSpan.FromHours(1);

    private readonly StorageContext _context;
    private readonly NetworkName _home;
    private readonly BucketSettings _settings;
    private readonly NetworkCipher? _cipher;
    private readonly SharedByBuckets _shared;
    private readonly Dictionary<ulong, long> _quotas;
    private readonly SortedList<ulong, BucketStore> _stores = [];
    private MonotonicTime _warnedAt = MonotonicTime.MinValue;

    public BucketTable(StorageContext context, NetworkName home, SharedByBuckets shared)
    {
        _context = context;
        _home = home;
        _shared = shared;
        _settings = context.Mesh.Settings.Documents.Buckets;
        _cipher = context.Mesh.Ports.Networks?.Find(home);
        _quotas = _settings.Quotas.Where(quota => quota.Key != BucketName.Wildcard)
            .ToDictionary(quota => IdOf(BucketName.Parse(quota.Key)), quota => quota.Value);
        context.Documents.Clear();
        Default = Add(BucketName.DefaultId, BucketName.Default, _settings.Keeps(BucketName.Default));
        foreach (BucketName name in _settings.Names.Where(name => !name.IsDefault))
            Add(IdOf(name), name, isKept: true);
    }

    /// <summary>Raised for a store that was added after the start.</summary>
    public event Action<BucketStore>? Opened;

    public BucketStore Default { get; }

    /// <summary>The stores, the default one first.</summary>
    public IList<BucketStore> All => _stores.Values;

    public ulong IdOf(BucketName name) => name.IdIn(_cipher);

    public BucketStore? Find(ulong id) => _stores.GetValueOrDefault(id);

    /// <summary>Adds the stores of the buckets that an earlier run has left in the storage.</summary>
    public void AddStored(IReadOnlyList<NetworkName> stored)
    {
        foreach (ulong id in stored.Select(name => Bucket.IdOf(name, _home)).OfType<ulong>().Where(id => !_stores.ContainsKey(id)))
            Add(id, name: null, _settings.KeepsAll);
    }

    /// <summary>The store of a bucket that the application uses.</summary>
    /// <exception cref="MeshException">The bucket is not kept, or there are too many.</exception>
    public BucketStore Use(BucketName name)
    {
        if (!_settings.Keeps(name))
            throw _settings.NotKept(name);

        // Twice the limit, so that buckets which other members invent cannot lock the application out.
        BucketStore store = Open(IdOf(name), 2 * _settings.MaxCount) ?? throw new MeshException(
            MeshErrors.StoreFull,
            $"there is no room for bucket {Labels.Quote(name.Value)}: this peer has {_stores.Count - 1} buckets (storage.max-buckets); "
            + "list the buckets that it needs instead of '*', or raise the limit");
        store.Bucket.Name = name;
        store.Bucket.UsedAt = _context.Clock.Now;
        return store;
    }

    /// <summary>The store of a bucket that another member has; null if this peer does not keep it.</summary>
    public BucketStore? Offer(ulong id)
    {
        BucketStore? store = Open(id, _settings.MaxCount);
        if (store is null && _settings.KeepsAll && _context.Clock.Now - _warnedAt >= WarnEvery)
        {
            _warnedAt = _context.Clock.Now;
            MeshLog.TooManyBuckets.To(_context.Log, _settings.MaxCount);
        }

        return store;
    }

    private BucketStore? Open(ulong id, int limit)
    {
        if (_stores.TryGetValue(id, out BucketStore? store) || !_settings.KeepsAll)
            return store;
        if (_stores.Count > limit)
            CloseIdle(_stores.Count - limit);
        if (_stores.Count > limit)
            return null;
        store = Add(id, name: null, isKept: true);
        store.Restore([]);
        store.Bucket.UsedAt = _context.Clock.Now;
        Opened?.Invoke(store);
        return store;
    }

    private void CloseIdle(int count)
    {
        MonotonicTime idleSince = _context.Clock.Now - IdleAfter;
        IEnumerable<BucketStore> unused = All.Skip(1).Where(store => store.IsIdle && store.Bucket.UsedAt <= idleSince);
        IEnumerable<BucketStore> unlisted = unused.Where(store => store.Bucket.Name is not { } name || !_settings.Names.Contains(name));
        foreach (BucketStore idle in unlisted.Take(count).ToArray())
        {
            idle.End("the bucket was closed", new MeshProtocol.Refused(MeshErrors.Internal, "the bucket was closed; try again"));
            _stores.Remove(idle.Bucket.Id);
            _context.Documents.Remove(idle.Bucket.Id);
        }
    }

    private BucketStore Add(ulong id, BucketName? name, bool isKept)
    {
        bool isDefault = id == BucketName.DefaultId;
        Bucket bucket = new(id, _home, _context.Documents.Add(id)) { Name = name, IsKept = isKept };
        BucketAccess? access = _context.Mesh.Ports.Managed is { } managed ? new(managed, bucket, _context.LateWrites!) : null;
        StorageContext context = _context with
        {
            Bucket = bucket,
            Access = access,
            Clock = new ScopedClock(_context.Clock),
            Memory = isDefault && access is null ? _context.Memory : new(),
        };
        Capacity whole = _shared.Capacity;
        long quota = _quotas.GetValueOrDefault(id, _settings.Quotas.GetValueOrDefault(BucketName.Wildcard, long.MaxValue));
        Capacity capacity = new(whole.Bounds with { MaxBytes = Math.Min(quota, whole.Bounds.MaxBytes) }, context.Mesh.Self, whole);
        BucketStore store = new(context, _shared, capacity, isDefault ? null : Default.Blocked);
        _stores[id] = store;
        return store;
    }
}

/// <summary>The components that the stores of all buckets share.</summary>
/// <param name="Capacity">The limits of the whole store.</param>
/// <param name="Cache">The limit of cached entries.</param>
/// <param name="PublishCounts">Updates the mesh view, which must be current before a write is answered.</param>
/// <param name="InvalidateCounts">Reports a change that the mesh view does not show yet.</param>
internal sealed record SharedByBuckets(RunClock Run, Capacity Capacity, CacheBudget Cache, Action PublishCounts, Action InvalidateCounts);
