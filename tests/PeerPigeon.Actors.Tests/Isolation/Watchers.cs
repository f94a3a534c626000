using PeerPigeon.Protocol;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests.Isolation;

/// <summary>The long-lived watchers of an application, each with the read that it has to agree with.</summary>
internal sealed class Watchers
{
    public const string Shared = "shared", Bucket = "stock", Record = "score";

    private readonly TestWorld _world;
    private readonly Application _app;
    private readonly Ledger _ledger;
    private readonly List<Watcher> _all = [];
    private DhtChange? _record;

    public Watchers(TestWorld world, Application app, Ledger ledger)
    {
        (_world, _app, _ledger) = (world, app, ledger);
        IMeshStorage storage = app.Mesh.Storage;
        WatchDocuments("documents", storage);
        WatchDocuments("bucket", storage.Bucket(Bucket));
        Watch("map", storage.Map(Shared), (map, _) => string.Join(' ', map.Keys));
        Watch("set", storage.Bucket(Bucket).Set(Shared), (set, _) => string.Join(' ', set));
        Watch("counter", storage.Counter(Shared), (total, home) =>
        {
            long unit = Scenario.UnitOf(home);
            ledger.Require(total % unit == 0 && total / unit < Scenario.MaxAdditions, Rule.Isolated, "counter", $"{app} in '{home}': {total}");
            return $"{total}";
        });
    }

    private static DhtGetOptions Anywhere => new() { InGlobal = true };

    public async Task WatchRecordAsync()
    {
        try
        {
            await Task.WhenAll(_app.Mesh.Dht.SubscribeAsync(Record, OnRecord, Anywhere), _app.Mesh.Dht.SubscribeAsync(Record, OnRecordAtHome));
        }
        catch (MeshException error) when (error.Code == MeshErrors.NotConnected && !_app.IsConnected)
        {
            // The scenario has stopped the application in the instant of its start.
        }
    }

    /// <summary>Everything that the application can read in its home network.</summary>
    public string ReadAll() => string.Join(' ', _all.Select(Read));

    /// <summary>Compares each watcher with a read. They may differ for a moment, because changes keep arriving.</summary>
    public void Compare()
    {
        foreach (Watcher watcher in _all)
        {
            bool isEqual = Eventually(seconds: 5, () => Read(watcher) == watcher.Value);
            _ledger.Require(isEqual, Rule.Watched, watcher.Kind, $"{_app} in '{_app.Home}' reads [{Read(watcher)}], and watches [{watcher.Value}]");
            _ledger.Require(!watcher.Loop!.IsCompleted, Rule.Watched, $"{watcher.Kind} ended", $"{_app}: {watcher.Loop.Exception?.Message}");
        }

        // A record's subscription renews its lease every minute.
        _ledger.Require(Eventually(seconds: 130, HasCurrentRecord), Rule.Watched, "record", $"{_app} in '{_app.Mesh.NetworkName}': {_record}");
    }

    private static async Task<string> ReadDocumentsAsync(IMeshStorage storage)
    {
        SortedDictionary<string, string> documents = new(StringComparer.Ordinal);
        foreach (DocumentInfo listed in (await storage.ListAsync(new() { Limit = 1000 })).Documents)
            documents[listed.Name] = $"{(await storage.GetAsync(listed.Name))?.Value}";
        return string.Join(' ', documents);
    }

    // A condition that has held is not evaluated again, because its read takes time in which the peer can change networks.
    private bool Eventually(int seconds, Func<bool> condition)
    {
        for (var i = 0; i < 10; i++)
        {
            if (condition())
                return true;
            _world.Advance(TimeSpan.FromSeconds(seconds / 10.0));
        }

        return condition();
    }

    private string Read(Watcher watcher)
    {
        string text = _world.Run(watcher.ReadAsync);
        _ledger.See(text, _app.Home, $"read of {watcher.Kind}", _app);
        return text;
    }

    private void OnRecord(DhtChange change)
    {
        _record = change;
        if (change.Value is { } value)
            _app.Receive($"{value.Value}", value.NetworkName, "record subscription", inGlobal: true);
    }

    private void OnRecordAtHome(DhtChange change)
    {
        if (change.Value is { } value)
            _app.Receive($"{value.Value}", value.NetworkName, "record subscription at home", inGlobal: false);
    }

    // A subscription reports only changes. It may be ahead of a read, because a record disappears with its last holder.
    private bool HasCurrentRecord()
    {
        try
        {
            DhtValue? read = _world.Run(() => _app.Mesh.Dht.GetAsync(Record, Anywhere));
            if (read is not null)
                _app.Receive($"{read.Value}", read.NetworkName, "read of a record", inGlobal: true);
            return _record?.Value is { } watched
                ? watched.NetworkName == _app.Mesh.NetworkName && !(read?.Timestamp > watched.Timestamp)
                : _record is null || read is null;
        }
        catch (MeshException)
        {
            return false;
        }
    }

    private void WatchDocuments(string kind, IMeshStorage storage) => Add(new(kind, () => ReadDocumentsAsync(storage)), async watcher =>
    {
        SortedDictionary<string, string> documents = new(StringComparer.Ordinal);
        await foreach (DocumentChange change in storage.WatchAsync())
        {
            if (change.IsDeleted)
                documents.Remove(change.Name);
            else
                documents[change.Name] = $"{change.Document?.Value}";
            watcher.Value = string.Join(' ', documents);
            if (change.Document is { NetworkName: var network })
                _app.Receive(watcher.Value, network, $"watcher of {kind}", inGlobal: false);
        }
    });

    private void Watch<T>(string kind, ISharedValue<T> shared, Func<T, NetworkName, string> describe) => Add(
        new(kind, async () => describe(await shared.GetAsync(), _app.Home)),
        async watcher =>
        {
            await using IAsyncEnumerator<T> values = shared.WatchAsync().GetAsyncEnumerator();
            while (await NextAsync(values) is { } home)
                _ledger.See(watcher.Value = describe(values.Current, home), home, $"watcher of {kind}", _app);
        });

    // The home network at the instant when the mesh hands over a value. The application can switch before its loop resumes.
    private Task<NetworkName?> NextAsync<T>(IAsyncEnumerator<T> values) => values.MoveNextAsync().AsTask().ContinueWith(
        next => next.Result ? _app.Home : default(NetworkName?),
        CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    private void Add(Watcher watcher, Func<Watcher, Task> loop)
    {
        watcher.Loop = _world.Begin(() => loop(watcher));
        _all.Add(watcher);
    }

    private sealed record Watcher(string Kind, Func<Task<string>> ReadAsync)
    {
        public string Value { get; set; } = "";

        public Task? Loop { get; set; }
    }
}
