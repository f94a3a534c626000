using PeerPigeon.Simulation;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>Defaults and create-only writes lose to ordinary writes, regardless of their times and of the state of synchronization.</summary>
public sealed class DefaultTests : DocumentBench
{
    private static readonly StoreOptions CreateOnly = new() { Space = DocumentSpace.Shared, IfVersion = "" };

    [Theory]
    [InlineData("default", "create", "write")]
    [InlineData("write", "create", "default")]
    [InlineData("create", "default", "write")]
    [InlineData("default", "create")]
    [InlineData("create", "default")]
    public void Explicit_write_beats_a_default_regardless_of_time(params string[] order)
    {
        SimulatedPeer[] peers = Members(order.Length);

        Apart(peers, () =>
        {
            foreach ((IMeshStorage storage, string kind) in peers.Select(peer => peer.Mesh.Storage).Zip(order))
            {
                Run(() => kind == "default" ? storage.StoreDefaultAsync("interval", kind)
                    : storage.StoreAsync("interval", kind, kind == "create" ? CreateOnly : CreateOnly with { IfVersion = null }));
                World.Advance(Second);
            }
        });

        string[] expected = order.Length == 3 ? ["write", "create"] : ["create"];
        Assert.All(peers, peer => Assert.Equal(expected, Values(peer, "interval")));
    }

    [Fact]
    public void Offline_edit_beats_an_earlier_default()
    {
        SimulatedPeer[] peers = Members(2);

        Apart(peers, () =>
        {
            Run(() => peers[0].Mesh.Storage.StoreAsync("interval", "spare", CreateOnly));
            RestartOffline(peers[1]);
            Run(() => peers[1].Mesh.Storage.StoreAsync("interval", "first", CreateOnly));
            Store(peers[1], "interval", "edited");
        });

        Assert.All(peers, peer => Assert.Equal("edited", Read(peer, "interval")));
    }

    [Fact]
    public void Default_returns_the_existing_value_and_is_replicated()
    {
        IMeshStorage storage = Members(1)[0].Mesh.Storage;

        Document first = Run(() => storage.StoreDefaultAsync("interval", 10)), second = Run(() => storage.StoreDefaultAsync("interval", 20));

        Assert.Equal((DocumentSpace.Shared, true, 10), (first.Space, first.IsProvisional, (int)first.Value));
        Assert.Equal(first.Version, second.Version);
    }

    [Fact]
    public void A_later_default_of_a_field_loses_without_a_conflict()
    {
        SimulatedPeer[] peers = Members(2);
        ISharedMap[] maps = [.. peers.Select(peer => peer.Mesh.Storage.Map("settings"))];

        Apart(peers, () =>
        {
            Do(() => maps[0].SetAsync("interval", 60));
            World.Advance(Minute);
            Assert.Equal(10, (int)Run(() => maps[1].SetDefaultAsync("interval", 10)));
        });

        Assert.All(maps, map => Assert.Equal(60, (int)Run(() => map.SetDefaultAsync("interval", 10))));
        Assert.All(maps, map => Assert.Empty(Run(() => map.GetConflictsAsync("interval"))));
    }

    [Fact]
    public void Default_does_not_replace_a_document_that_is_expired_only_by_the_local_clock()
    {
        SimulatedPeer[] peers = Members(2);
        Run(() => peers[0].Mesh.Storage.StoreAsync("code", "real", new() { Space = DocumentSpace.Shared, TimeToLive = 60 * Minute }));
        peers[1].ClockSkew = 120 * Minute;
        World.Advance(3 * Minute);

        Assert.Equal("default", (string?)Run(() => peers[1].Mesh.Storage.StoreDefaultAsync("code", "default")).Value);
        World.Advance(3 * Minute);

        Assert.Equal("real", Read(peers[0], "code"));
    }
}
