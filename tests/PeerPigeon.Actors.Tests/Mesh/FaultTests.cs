using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Telemetry;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

/// <summary>After an actor throws, the mesh keeps working and every pending call completes.</summary>
public sealed class FaultTests : IDisposable
{
    private const string Connected = """{"type":"connected","data":{"peerId":"0000000000000000000000000000000000000000"},"fromPeerId":"system"}""";
    private readonly MeshBench _bench = new();

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData("")]
    [InlineData("/signaling")]
    [InlineData("/fallback")]
    [InlineData("/global-router")]
    [InlineData("/networks")]
    [InlineData("/networks/team")]
    [InlineData("/networks/team/router")]
    [InlineData("/networks/team/members")]
    [InlineData("/networks/team/dht")]
    [InlineData("/networks/team/1*")]
    public void Mesh_links_and_sends_again_whichever_actor_throws(string failing)
    {
        _bench.Connect();
        _bench.LinkWith(Peer(0x10));

        _bench.Actors.Fail("/user/*" + failing);
        _bench.Actors.Time.Advance(TimeSpan.FromSeconds(2));
        _bench.DeliverFromHub(Connected);
        FakeLink link = _bench.LinkWith(Peer(0x20));
        _bench.Run(() => _bench.Mesh.SendMessageAsync("still here"));
        _bench.Actors.Time.RunUntilIdle();

        Assert.Contains(link.Texts, text => text.Contains("still here", StringComparison.Ordinal));
        Assert.True(_bench.Mesh.GetStatus() is { IsActive: true, Connected: true });
        Assert.Contains(_bench.Mesh.GetPeers(), peer => peer.PeerId == Peer(0x20));
        Assert.Equal(_bench.Mesh.GetStatus().ConnectedCount, _bench.Mesh.GetPeers().Count);
    }

    [Theory]
    [InlineData("")]
    [InlineData("/networks")]
    [InlineData("/networks/team")]
    [InlineData("/networks/team/router")]
    public void Pending_call_is_answered_when_its_actor_throws(string failing)
    {
        _bench.Connect();
        Task<SentMessage> sending = _bench.Actors.Time.Begin(() => _bench.Mesh.SendMessageAsync("hello"));
        _bench.Actors.Time.RunUntilIdle();
        Assert.False(sending.IsCompleted);

        _bench.Actors.Fail("/user/*" + failing);

        Assert.Equal(MeshErrors.Internal, Assert.IsType<MeshException>(sending.Exception?.InnerException).Code);
    }

    [Theory]
    [InlineData("")]
    [InlineData("/signaling")]
    [InlineData("/networks")]
    [InlineData("/networks/team")]
    public void Disconnect_completes_although_an_actor_throws_during_it(string failing)
    {
        _bench.Connect();
        _bench.LinkWith(Peer(1));

        Task leaving = _bench.Actors.Time.Begin(() => _bench.Mesh.DisconnectAsync());
        _bench.Actors.Fail("/user/*" + failing);
        _bench.Actors.Time.Advance(TimeSpan.FromMinutes(1));

        Assert.True(leaving.IsCompletedSuccessfully);
        Assert.False(_bench.Mesh.GetStatus().IsActive);
        Assert.Empty(_bench.Mesh.GetPeers());
        _bench.Connect();
    }

    [Fact]
    public void Restart_counts_as_a_return_only_during_a_fallback()
    {
        using MeteredMesh metered = new(_bench.View, _bench.Actors.Mesh.Counters, () => false);
        _bench.Connect();

        _bench.Actors.Fail("/user/*");
        _bench.Actors.Time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal((0, 0), (metered.Fallbacks, metered.Returns));

        _bench.DeliverFromHub(Connected);
        _bench.View.Events.RaiseInline(new MeshStatusChanged(MeshStatusChange.Network, "", _bench.Mesh.GetStatus() with { IsInFallbackMode = true }));
        Assert.Equal((1, 0), (metered.Fallbacks, metered.Returns));

        _bench.Actors.Fail("/user/*");
        _bench.Actors.Time.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal((1, 1), (metered.Fallbacks, metered.Returns));
    }

    [Fact]
    public void Subscriptions_outlive_a_fault_of_the_mesh()
    {
        _bench.Connect();
        List<DhtChange> changes = [];
        _bench.Run(() => _bench.Mesh.Dht.SubscribeAsync("key", changes.Add));

        _bench.Actors.Fail("/user/*");
        _bench.Actors.Time.Advance(TimeSpan.FromSeconds(2));
        _bench.Run(() => _bench.Mesh.Dht.PutAsync("key", "value"));
        _bench.Actors.Time.Advance(TimeSpan.FromSeconds(2));

        Assert.Contains(changes, change => (string?)change.Value?.Value == "value");
    }

    [Fact]
    public void Unserializable_value_is_refused_without_affecting_the_mesh()
    {
        _bench.Connect();
        FakeLink link = _bench.LinkWith(Peer(1));
        JToken deep = new JArray();
        for (var level = 0; level < 100_000; level++)
            deep = new JArray(deep);

        foreach (JToken content in (JToken[])[new JRaw("x"), deep, new JConstructor("Date")])
            Assert.Equal(MeshErrors.BadContent, _bench.Fails(() => _bench.Mesh.SendDirectMessageAsync(Peer(1), content)).Code);

        Assert.Null(link.Closed);
        Assert.Single(_bench.Mesh.GetPeers());
    }

    [Fact]
    public void Stopped_mesh_refuses_every_call_at_once()
    {
        _bench.Connect();
        Task<SentMessage> waiting = _bench.Actors.Time.Begin(() => _bench.Mesh.SendMessageAsync("hello"));
        _bench.Actors.Time.RunUntilIdle();

        _bench.Actors.Stop(_bench.Actor);

        Assert.Equal(MeshErrors.NotConnected, Assert.IsType<MeshException>(waiting.Exception?.InnerException).Code);
        foreach (Func<Task> call in (Func<Task>[])
        [
            () => _bench.Mesh.ConnectAsync(),
            () => _bench.Mesh.ListNetworksAsync(),
            () => _bench.Mesh.SendMessageAsync("hello"),
            () => _bench.Mesh.SendDirectMessageAsync(Peer(1), "hello"),
            () => _bench.Mesh.SendBinaryAsync(Peer(1), new byte[1]),
            () => _bench.Mesh.SendStreamAsync(Peer(1), new MemoryStream([1])),
            () => _bench.Mesh.Dht.GetAsync("key"),
        ])
            Assert.Equal(MeshErrors.NotConnected, _bench.Fails(call).Code);
        _bench.Run(() => _bench.Mesh.DisconnectAsync());
    }

    [Fact]
    public void Mesh_is_usable_once_a_disconnect_completes_after_its_caller_stopped_waiting()
    {
        _bench.Connect();
        using var impatience = new CancellationTokenSource();
        Task leaving = _bench.Actors.Time.Begin(() => _bench.Mesh.DisconnectAsync(impatience.Token));
        impatience.Cancel();
        _bench.Actors.Time.Advance(TimeSpan.FromMinutes(1));

        Assert.True(leaving.IsCanceled);
        _bench.Mesh.SetNetworkName("other");
        _bench.Actors.Time.RunUntilIdle();
        Assert.Equal("other", _bench.Mesh.NetworkName.Value);
    }
}
