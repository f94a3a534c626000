using System.Collections.Concurrent;
using System.ComponentModel.DataAnnotations;
using Akka.Actor;
using Akka.Hosting;
using Akka.Remote;
using Google.Protobuf;
using PeerPigeon.Protocol;
using PeerPigeon.Remote;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

/// <summary>Akka.Remote between real hosts on loopback.</summary>
public sealed class RemotingTests : RemotingFixture
{
    private static readonly PeerId Other = PeerId.Parse(new('a', 40));

    [Fact]
    public async Task Ask_and_watch_work_with_and_without_a_tcp_transport_beside_the_mesh()
    {
        Node one = await StartAsync(), two = await StartAsync(before: Tcp);
        await one.WaitForAsync(two);
        IActorRef echo = await one.Select(two).ResolveOne(HangGuard);
        string large = new('x', 500_000);

        Assert.Equal(large, await echo.Ask<string>(large, HangGuard));
        Assert.Equal("back", await two.Select(one).Ask<string>("back", HangGuard));
        Assert.True(await echo.GracefulStop(HangGuard));
        Assert.Equal(["akka.pigeon"], one.Protocols);
        Assert.Equal(["akka.pigeon", "akka.tcp"], two.Protocols);
        Assert.Equal(MeshPubSub.Get(one.System).Mediator, ActorRegistry.For(one.System).Get<MeshPubSub>());
    }

    [Theory, InlineData("trttl"), InlineData("gremlin, trttl")]
    [Trait("Tier", "Commit")]
    public async Task Transport_adapters_work_and_are_part_of_the_address(string adapters)
    {
        string settings = $"akka.remote.pigeon.applied-adapters = [{adapters}]";
        Node one = await StartAsync(before: settings), two = await StartAsync(before: settings);
        await one.WaitForAsync(two);

        Assert.Equal("there", await one.Select(two).Ask<string>("there", HangGuard));
        Assert.Equal(((ExtendedActorSystem)two.System).Provider.DefaultAddress, one.Mesh.AddressOf(two.Mesh.PeerId, "app"));
    }

    [Fact]
    public void Adapters_prefix_does_not_relax_the_check_of_the_origin()
    {
        PeerId third = PeerId.Parse(new string('b', 40));

        Assert.True(HandshakeOrigin.IsTruthful(Associate("app", Other, "trttl.gremlin.pigeon"), Other));
        Assert.False(HandshakeOrigin.IsTruthful(Associate("app", third, "trttl.pigeon"), Other));
        Assert.All(
            ["tcp", "pigeon.tcp", "xpigeon", $"pigeon://app@{third}:1/.pigeon"],
            protocol => Assert.False(HandshakeOrigin.IsTruthful(Associate("app", Other, protocol), Other)));
    }

    [Fact]
    public async Task Member_that_is_not_allowed_is_refused_in_both_directions()
    {
        Node member = await StartAsync(), choosy = await StartAsync(remoting: options => options.Allow(Other));
        await member.WaitForAsync(choosy);

        MeshException refusal = await Assert.ThrowsAsync<MeshException>(() => member.OpenTunnelAsync(choosy));
        Assert.Contains("does not accept", refusal.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<ActorNotFoundException>(() => choosy.Select(member).ResolveOne(HangGuard));
    }

    [Fact]
    public async Task Watcher_learns_of_a_clean_stop_without_a_failure_detector()
    {
        Node watcher = await StartAsync(before: "akka.remote.watch-failure-detector.acceptable-heartbeat-pause = 1 h"), leaver = await StartAsync();
        await watcher.WaitForAsync(leaver);
        IActorRef echo = await watcher.Select(leaver).ResolveOne(HangGuard);
        using Inbox inbox = Inbox.Create(watcher.System);
        inbox.Watch(echo);
        // Watch passes through two local actors first, so the first round trip could overtake it.
        for (var i = 0; i < 10; i++)
            await echo.Ask<string>("ping", HangGuard);

        await leaver.Host.StopAsync();

        Assert.False(Assert.IsType<Terminated>(await inbox.ReceiveAsync(HangGuard)).AddressTerminated);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Member_can_be_enrolled_and_revoked_while_the_host_runs(bool closesExplicitly)
    {
        ConcurrentDictionary<PeerId, bool> enrolled = [];
        Node device = await StartAsync(), office = await StartAsync(remoting: options => options.AllowWhen(id => enrolled[id]));
        await device.WaitForAsync(office);
        await Assert.ThrowsAsync<MeshException>(() => device.OpenTunnelAsync(office));      // the predicate throws

        enrolled[device.Mesh.PeerId] = true;
        using Inbox events = Inbox.Create(device.System);
        device.System.EventStream.Subscribe(events.Receiver, typeof(DisassociatedEvent));
        Assert.Equal("hello", await device.Select(office).Ask<string>("hello", HangGuard));
        Assert.Equal(0, office.System.CloseRevokedAssociations());

        enrolled[device.Mesh.PeerId] = false;
        if (closesExplicitly)
            office.System.CloseRevokedAssociations();
        await events.ReceiveAsync(HangGuard);
        await Assert.ThrowsAsync<MeshException>(() => device.OpenTunnelAsync(office));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Peer_without_the_key_cannot_associate()
    {
        Node member = await StartAsync(), stranger = await StartAsync(mesh => mesh.NetworkKey = NetworkKey.Create(new Random(2)).ToText());

        await Assert.ThrowsAsync<ActorNotFoundException>(() => stranger.Select(member).ResolveOne(HangGuard));
    }

    [Fact]
    public async Task Handshake_is_answered_only_if_its_origin_is_the_proven_id()
    {
        Node liar = await StartAsync(), victim = await StartAsync();
        await liar.WaitForAsync(victim);

        Assert.False(await IsAnsweredAsync(Associate("app", Other)));
        Assert.False(await IsAnsweredAsync([.. Associate("app", liar.Mesh.PeerId), .. Associate("app", Other)]));
        Assert.False(await IsAnsweredAsync(Associate($"app@{Other}:1/", liar.Mesh.PeerId)));
        Assert.True(await IsAnsweredAsync(Associate("app", liar.Mesh.PeerId)));

        async Task<bool> IsAnsweredAsync(byte[] frame)
        {
            await using ServiceStream stream = await liar.OpenTunnelAsync(victim);
            stream.Tunnel.TryWriteFrame(frame);
            return await stream.ReadAsync(new byte[1]).AsTask().WaitAsync(HangGuard) > 0;
        }
    }

    [Fact]
    public void Damaged_handshake_never_throws()
    {
        var random = new Random(53);
        int accepted = Enumerable.Range(0, 5000).Count(_ =>
        {
            byte[] frame = Associate("app", Other);
            frame[random.Next(frame.Length)] = (byte)random.Next(256);
            return HandshakeOrigin.IsTruthful(frame, Other);
        });

        Assert.InRange(accepted, 1, 1000);
    }

    [Fact]
    public async Task Host_does_not_start_without_a_key_or_a_choice_of_members()
    {
        ValidationException open = await Assert.ThrowsAsync<ValidationException>(
            () => StartAsync(mesh => mesh.Change(options => options with { NetworkKey = null })));
        ValidationException undecided = await Assert.ThrowsAsync<ValidationException>(() => StartAsync(remoting: _ => { }));

        Assert.Contains("NetworkKey", open.Message, StringComparison.Ordinal);
        Assert.Contains("AllowAllMembers", undecided.Message, StringComparison.Ordinal);
    }

    private static byte[] Associate(string system, PeerId host, string protocol = "pigeon")
    {
        static byte[] Field(int number, params byte[] bytes) => [(byte)((number << 3) | 2), (byte)bytes.Length, .. bytes];
        static byte[] Text(int number, string text) => Field(number, ByteString.CopyFromUtf8(text).ToByteArray());
        return Field(2, [0x08, 1, .. Field(2, Field(1, [.. Text(1, system), .. Text(2, host.ToString()), 0x18, 1, .. Text(4, protocol)]))]);
    }
}
