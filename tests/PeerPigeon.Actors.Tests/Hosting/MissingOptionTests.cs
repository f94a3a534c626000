using System.ComponentModel.DataAnnotations;
using PeerPigeon.Actors.Common;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

/// <summary>A missing name, key or secret never lowers the protection of a peer.</summary>
public sealed class MissingOptionTests : IDisposable
{
    private readonly TestWorld _world = new(Seeds.Of(1));

    public void Dispose() => _world.Dispose();

    [Fact]
    public void Option_that_asks_for_isolation_needs_a_name()
    {
        Action<MeshOptions>[] isolating = [mesh => mesh.AllowGlobalFallback = false, mesh => mesh.NetworkSecret = "s", mesh => mesh.Unlisted = true];

        Assert.All(isolating, isolate =>
        {
            AssertRefused("NetworkName is missing", () => _world.AddPeer(isolate));
            _world.AddPeer(isolate + (mesh => mesh.NetworkName = "global"));
        });
        Assert.True(_world.AddPeer(_ => { }).Mesh.NetworkName.IsGlobal);
    }

    [Theory]
    [InlineData(nameof(MeshOptions.NetworkKey))]
    [InlineData(nameof(MeshOptions.NetworkSecret))]
    public void Restart_without_the_key_or_secret_is_refused_until_it_is_back(string option)
    {
        MeshRegistry rooms = _world.AddService().Registry;
        MeshOptions open = new() { StatePath = "state" }, closed = new() { StatePath = "state" };
        typeof(MeshOptions).GetProperty(option)!.SetValue(closed, NetworkKey.Create(new Random(1)).ToText());
        Run(open);
        Run(closed);

        AssertRefused(option, () => Run(open));

        Run(closed);

        void Run(MeshOptions options) => _world.Run(async () => await (await rooms.OpenAsync("payroll", options)).DisposeAsync());
    }

    [Theory]
    [InlineData(nameof(MeshOptions.NetworkKey))]
    [InlineData(nameof(MeshOptions.NetworkSecret))]
    [InlineData(nameof(MeshOptions.Invitation))]
    public void Null_secret_is_refused_without_a_state_directory(string option)
    {
        MeshRegistry rooms = _world.AddService().Registry;
        MeshOptions tenant = new();
        SetNull(tenant);

        AssertRefused($"{option} is null", () => _world.Run(() => rooms.OpenAsync("acme", tenant)));
        AssertRefused($"{option} is null", () => _world.AddPeer(mesh =>
        {
            mesh.NetworkName = "acme";
            SetNull(mesh);
        }));

        void SetNull(MeshOptions options) => typeof(MeshOptions).GetProperty(option)!.SetValue(options, null);
    }

    [Fact]
    public void Peer_without_state_reports_nothing_as_absent_until_it_has_reached_its_hub()
    {
        _world.Hub.Crash();
        IPeerPigeonMesh replica = _world.AddPeer(mesh => mesh.NetworkName = "team").Mesh;
        _world.Advance(TimeSpan.FromMinutes(2));

        Assert.Equal(MeshErrors.Busy, Assert.Throws<MeshException>(() => _world.Run(() => replica.Storage.GetAsync("prices"))).Code);
        Assert.Equal(MeshErrors.Busy, Assert.Throws<MeshException>(() => _world.Run(() => replica.Dht.GetAsync("prices"))).Code);

        _world.Hub.Start();
        _world.Advance(TimeSpan.FromMinutes(2));
        Assert.Null(_world.Run(() => replica.Storage.GetAsync("prices")));
    }

    [Fact]
    public void Protection_survives_the_preferences_file()
    {
        foreach (NetworkProtection protection in Enum.GetValues<NetworkProtection>())
            Assert.Equal(protection, PeerPreferences.Decode((PeerPreferences.Empty with { Protection = protection }).Encode()).Protection);
    }

    [Fact]
    public void Managed_member_whose_options_could_not_notice_a_lost_directory_is_refused()
    {
        MeshOptions options = null!;
        TestPeer office = _world.AddFirstAdmin(mesh => (options, mesh.NetworkName, mesh.Name, mesh.StatePath) = (mesh, "chain", "office", "state"));
        office.Leave();

        options.RequireManagedNetwork = false;

        AssertRefused("set RequireManagedNetwork", office.Start);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Network_that_was_chosen_offline_is_home_after_a_crash(bool isOption)
    {
        MeshRegistry rooms = _world.AddService().Registry;
        MeshOptions options = new() { StatePath = "state", AutoConnect = false };
        if (isOption)
            options.NetworkName = "team";
        MeshHandle first = _world.Run(() => rooms.OpenUnnamedAsync(options, default));
        if (!isOption)
            first.Mesh.SetNetworkName("team");
        _world.Advance(TimeSpan.FromSeconds(1));
        _world.Peers[0].Crash();

        MeshHandle second = _world.Run(() => rooms.OpenUnnamedAsync(new MeshOptions { StatePath = "state" }, default));

        Assert.Equal("team", second.Mesh.OriginalNetworkName.Value);
    }

    private static void AssertRefused(string reason, Action start) =>
        Assert.Contains(reason, Assert.Throws<ValidationException>(start).Message, StringComparison.Ordinal);
}
