using PeerPigeon.TestKit;

namespace Todo;

public sealed class TodoListTests : IDisposable
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1), Minute = TimeSpan.FromMinutes(1);

    private readonly TestWorld _world = new(seed: 7);
    private readonly TestPeer[] _peers;
    private readonly TodoList _anna, _ben, _carl;

    public TodoListTests()
    {
        _peers = [.. Enumerable.Range(0, 3).Select(_ => _world.AddPeer("family"))];
        (_anna, _ben, _carl) = (new(_peers[0].Mesh.Storage), new(_peers[1].Mesh.Storage), new(_peers[2].Mesh.Storage));
        _world.WaitUntil(() => _peers.All(peer => peer.Mesh.GetMembers().Members.Length == 2));
    }

    public void Dispose() => _world.Dispose();

    [Fact]
    public void After_a_week_offline_every_change_is_applied_once_and_deletions_hold()
    {
        foreach (string id in (string[])["bread", "jam", "milk", "rent", "tea"])
            _world.Run(() => _anna.AddAsync(id, "new"));
        _world.Advance(Minute);

        _world.Run(() => _peers[2].Mesh.DisconnectAsync());
        for (var day = 1; day <= 7; day++)
        {
            string today = $" {day}";
            _world.Run(() => _carl.AddAsync($"carl{today}", "new"));
            _world.Run(() => _carl.ChangeAsync("milk", text => text + today));
            _world.Run(() => _anna.AddAsync($"anna{today}", "new"));
            _world.Run(() => _ben.ChangeAsync("bread", text => text + today));
            _world.Advance(Day);
        }

        Assert.True(_world.Run(() => _carl.DeleteAsync("tea")));
        Assert.True(_world.Run(() => _carl.DeleteAsync("carl 1")));
        Assert.True(_world.Run(() => _ben.DeleteAsync("jam")));
        Assert.True(_world.Run(() => _anna.DeleteAsync("rent")));
        _world.Run(() => _carl.ChangeAsync("rent", text => text + ", paid"));      // has not received the deletion yet
        _world.Run(() => _peers[2].Mesh.ConnectAsync());
        _world.Advance(2 * Minute);

        string[] expected =
        [
            .. Enumerable.Range(1, 7).Select(day => $"anna {day}: new"), "bread: new 1 2 3 4 5 6 7",
            .. Enumerable.Range(2, 6).Select(day => $"carl {day}: new"), "milk: new 1 2 3 4 5 6 7",
        ];
        Assert.All([_anna, _ben, _carl], list => Assert.Equal(expected, Read(list)));
    }

    [Fact]
    public void Concurrent_changes_to_one_item_are_both_kept()
    {
        _world.Run(() => _anna.AddAsync("milk", "buy"));
        _world.Run(() => Task.WhenAll(_anna.ChangeAsync("milk", text => text + " 1 l"), _anna.ChangeAsync("milk", text => text + " today")));

        Assert.Contains(Assert.Single(Read(_anna)), (string[])["milk: buy 1 l today", "milk: buy today 1 l"]);
    }

    [Fact]
    public void Watcher_receives_the_changes_of_other_peers()
    {
        List<string> heard = [];
        _world.Begin(async () =>
        {
            await foreach (var change in _ben.WatchAsync())
                heard.Add($"{change.Name} {change.Document?.Value.ToString() ?? "deleted"}");
        });
        _world.Run(() => _anna.AddAsync("milk", "1 l"));
        _world.Advance(Minute);
        _world.Run(() => _anna.DeleteAsync("milk"));
        _world.Advance(Minute);

        Assert.Equal(["todo:milk 1 l", "todo:milk deleted"], heard);
    }

    private IEnumerable<string> Read(TodoList list) => _world.Run(list.ReadAsync).Select(item => $"{item.Key}: {item.Value}");
}
