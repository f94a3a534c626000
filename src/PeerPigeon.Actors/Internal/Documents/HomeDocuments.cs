using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.StorageProtocol;

namespace PeerPigeon.Actors;

/// <summary>The documents of one home network: has a <see cref="BucketStore"/> for each bucket, and routes calls and messages to them.</summary>
/// <remarks>The default bucket always has a store, because durable messages and local notes live in it.</remarks>
internal sealed class HomeDocuments
{
    private readonly StorageContext _context;
    private readonly BucketSettings _settings;
    private readonly NetworkCipher? _cipher;
    private readonly RunClock _run;
    private readonly CacheBudget _cache;
    private readonly Capacity _capacity;
    private readonly Dictionary<ulong, long> _quotas;
    private readonly BucketKeepers _keepers;
    private readonly SortedDictionary<ulong, BucketStore> _stores = [];

    public HomeDocuments(StorageContext context, NetworkName network)
    {
        (_context, Network) = (context with { Transport = new(context, network) }, network);
        DocumentSettings settings = context.Mesh.Settings.Documents;
        (_settings, _cipher) = (settings.Buckets, context.Mesh.Ports.Networks?.Find(network));
        (_run, _cache, _capacity) = (new(context.Mesh, context.Clock, context.Random), new(settings.CacheBytes), new(settings.Store, context.Mesh.Self));
        _quotas = _settings.Quotas.Where(quota => quota.Key != BucketName.Wildcard)
            .ToDictionary(quota => BucketName.Parse(quota.Key).IdIn(_cipher), quota => quota.Value);
        _keepers = new(context, network);
        context.View.Documents.Clear();
        Default = Add(BucketName.DefaultId, BucketName.Default);
        foreach (BucketName name in _settings.Names.Where(name => !name.IsDefault))
            Add(name.IdIn(_cipher), name);
    }

    public NetworkName Network { get; }

    public BucketStore Default { get; }

    public IEnumerable<BucketStore> Stores => _stores.Values;

    public bool IsOpen(BucketName bucket) => _stores.ContainsKey(bucket.IdIn(_cipher));

    /// <summary>Adds the stores of the buckets that an earlier run has left in the storage.</summary>
    public void AddStored(IReadOnlyList<NetworkName> stored)
    {
        foreach (ulong id in stored.Select(name => Bucket.IdOf(name, Network)).OfType<ulong>().Where(id => !_stores.ContainsKey(id)))
        {
            if (_settings.KeepsAll)
                Add(id, name: null);
        }
    }

    /// <summary>Starts to replicate, after all stores have been loaded.</summary>
    public void Start()
    {
        OnMembers(isAnyNew: true);
        foreach (BucketStore store in Stores)
            store.Start();
    }

    /// <summary>Executes a call of the application.</summary>
    /// <exception cref="MeshException">It is refused.</exception>
    public void Execute(BucketName bucket, ICommand command, Akka.Actor.IActorRef replyTo)
    {
        BucketStore store = command is Enqueue or GetReceipt or GetUsage or Block or EndCompatibility ? Default : Find(bucket);
        store.Execute(command, replyTo);
    }

    /// <summary>Handles a message that a member sent directly to this peer.</summary>
    public void OnMessage(DocumentMessageReceived received)
    {
        if (!DocumentMessage.TryRead(received.Content, out DocumentMessage? message, out _))
            _context.Mesh.Counters.Drop(DropReason.DhtMalformed);
        else
            (_stores.GetValueOrDefault(message.Bucket) ?? TryOpen(message.Bucket))?.Sync.OnMessage(received.From, message);
    }

    /// <summary>The members or links have changed.</summary>
    public void OnMembers(bool isAnyNew)
    {
        _keepers.Update();
        foreach (BucketStore store in Stores)
            _keepers.Feed(store, isAnyNew);
    }

    /// <summary>Publishes the current counts to the mesh view and the counters.</summary>
    public void PublishCounts()
    {
        _context.View.Documents.Shortage = DocumentUsage.Shortage(_capacity, Stores);
        _context.Mesh.Counters.Documents.Update(
            Stores.Sum(store => store.Table.Entries.Count), Stores.Sum(store => store.PublishPending()), _capacity.Bytes);
    }

    /// <inheritdoc cref="BucketStore.End" />
    public void End(string reason)
    {
        foreach (BucketStore store in Stores)
            store.End(reason);
    }

    private BucketStore Find(BucketName name)
    {
        if (!_settings.Keeps(name))
            throw _settings.NotKept(name);
        ulong id = name.IdIn(_cipher);
        BucketStore store = _stores.GetValueOrDefault(id) ?? TryOpen(id)!;
        store.Bucket.Name = name;
        return store;
    }

    private BucketStore? TryOpen(ulong id)
    {
        if (!_settings.KeepsAll)
            return null;
        BucketStore store = Add(id, name: null);
        store.Restore([]);
        _keepers.Feed(store, isAnyNew: true);
        store.Start();
        return store;
    }

    private BucketStore Add(ulong id, BucketName? name)
    {
        bool isDefault = id == BucketName.DefaultId;
        StorageContext context = _context with
        {
            Bucket = new(id, Network, _context.View.Documents.Add(id)) { Name = name },
            Clock = new BucketClock(_context.Clock),
            Memory = isDefault ? _context.Memory : new(),
        };
        long quota = _quotas.GetValueOrDefault(id, _settings.Quotas.GetValueOrDefault(BucketName.Wildcard, long.MaxValue));
        Capacity capacity = new(_capacity.Bounds with { MaxBytes = Math.Min(quota, _capacity.Bounds.MaxBytes) }, context.Mesh.Self, _capacity);
        return _stores[id] = new(context, _run, capacity, _cache, PublishCounts);
    }
}
