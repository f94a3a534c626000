using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;
using Todo;

namespace PeerPigeon.Simulation.Tests;

/// <summary>The to-do list of docs/samples/TodoList, shared by three services and two tabs of PeerPigeon 1.1.3.</summary>
public sealed class SharedListTests : IDisposable
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1), Minute = TimeSpan.FromMinutes(1), MaxWait = TimeSpan.FromSeconds(6);
    private static readonly NetworkName Family = NetworkName.Parse("family");

    private readonly SimulationTrace _trace = new();
    private readonly SimulatedWorld _world;
    private readonly SimulatedPeer[] _services;
    private readonly LegacyPeer[] _tabs;
    private readonly TodoList[] _lists;

    public SharedListTests()
    {
        _world = new(7, _trace);
        _services = [.. Enumerable.Range(0, 3).Select(_ => _world.Add(new() { NetworkName = "family" }, TimeSpan.Zero))];
        _tabs = [.. Enumerable.Range(0, 2).Select(_ => _world.AddLegacyPeer(Family, TimeSpan.Zero))];
        _lists = [.. _services.Select(service => new TodoList(service.Mesh.Storage))];
        _world.Advance(Minute);
    }

    public void Dispose()
    {
        _world.Dispose();
        _trace.Dispose();
    }

    [Fact]
    [Trait("Category", "Long")]
    public void After_a_week_away_native_and_legacy_peers_have_every_change_once_and_deletions_hold()
    {
        foreach (string id in (string[])["bread", "jam", "milk", "rent", "tea"])
            Run(() => _lists[0].AddAsync(id, "new"));
        Save(_tabs[0], "soap", "new");
        _world.Advance(Minute);

        _services[2].Leave();
        for (var day = 1; day <= 7; day++)
        {
            string today = $" {day}";
            Run(() => _lists[2].AddAsync($"away{today}", "new"));
            Run(() => _lists[2].ChangeAsync("milk", text => text + today));
            Run(() => _lists[1].ChangeAsync("bread", text => text + today));
            Save(_tabs[0], $"tab{today}", "new");
            Save(_tabs[1], "soap", Read(_tabs[1], "soap") + today);
            _world.Advance(Day);
        }

        Run(() => _lists[0].DeleteAsync("rent"));
        Run(() => _lists[1].DeleteAsync("jam"));
        Run(() => _lists[1].DeleteAsync("tab 1"));
        Run(() => _lists[2].DeleteAsync("tea"));
        Run(() => _lists[2].ChangeAsync("rent", text => text + ", paid"));      // has not seen the deletion
        _services[2].Join();
        _world.Advance(2 * Minute);

        Assert.Empty(_world.Faults);
        Dictionary<string, string> expected = new()
        {
            ["bread"] = "new 1 2 3 4 5 6 7", ["milk"] = "new 1 2 3 4 5 6 7", ["soap"] = "new 1 2 3 4 5 6 7",
        };
        for (var day = 1; day <= 7; day++)
            expected[$"away {day}"] = "new";
        for (var day = 2; day <= 7; day++)
            expected[$"tab {day}"] = "new";
        Assert.All(_lists, list => Assert.Equal(expected, _world.Runtime.Run(list.ReadAsync, Minute)));
        Assert.All(_tabs, tab => Assert.All(expected, item => Assert.Equal(item.Value, Read(tab, item.Key))));
        Assert.All(_tabs, tab => Assert.All(["jam", "rent", "tea", "tab 1"], id => Assert.Null(Read(tab, id))));
    }

    private void Run(Func<Task> work) => _world.Runtime.Run(work, Minute);

    /// <summary>What <c>mesh.distributedStorage.store(key, text, { isPublic: true })</c> of a tab puts into its records.</summary>
    private void Save(LegacyPeer tab, string id, string text)
    {
        long now = _world.Now.ToUnixTimeMilliseconds();
        tab.Records.Put($"todo:{id}", RawJson.From(new JObject
        {
            ["value"] = text,
            ["metadata"] = new JObject
            {
                ["key"] = $"todo:{id}", ["space"] = "public", ["owner"] = tab.Id.ToString(), ["isPublic"] = true, ["createdAt"] = now,
                ["updatedAt"] = now, ["version"] = 1, ["type"] = "storage", ["dataType"] = "distributed-storage",
            },
            ["encrypted"] = false,
        }));
        _world.Advance(MaxWait);
    }

    /// <summary>As <c>mesh.distributedStorage.retrieve(key, { forceRefresh: true })</c>.</summary>
    private string? Read(LegacyPeer tab, string id)
    {
        LegacyLookup lookup = tab.Records.Get($"todo:{id}");
        _world.Advance(MaxWait);
        // It reads a tombstone as no value.
        return lookup.Found is { IsTombstone: false } found ? (string?)found.Value.ToToken()["value"] : null;
    }
}
