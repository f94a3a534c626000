using PeerPigeon.Actors.Messaging;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

[Trait("Tier", "Commit")]
public sealed class ServiceStreamTests : MessagingSpec
{
    private readonly TestPeer _office, _shop;
    private readonly List<ServiceStream> _held = [];

    public ServiceStreamTests()
    {
        (_office, _shop) = (Add("office"), Add("shop"));
        OfferServices(_shop);
        Pass(5);
    }

    [Theory, InlineData(0), InlineData(1), InlineData(65_536), InlineData(5_000_001)]
    public void Bytes_arrive_in_order_and_a_half_close_ends_only_its_direction(int length) => AssertEchoes(Open("echo"), length);

    [Fact]
    public void Readers_and_writers_of_the_framework_stay_in_virtual_time() => World.Run(async () =>
    {
        await using ServiceStream stream = await _office.Mesh.OpenAsync(To.Name("shop"), "echo");
        await using StreamWriter writer = new(stream) { AutoFlush = true };
        using StreamReader reader = new(stream, leaveOpen: true);
        Task<string?> line = reader.ReadLineAsync();
        await writer.WriteLineAsync(new string('x', 500_000));

        Assert.Equal(500_000, (await line)?.Length);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
        {
            using CancellationTokenSource timeout = new(TimeSpan.FromSeconds(1), World.Time);
            await reader.ReadLineAsync(timeout.Token);
        });
    });

    [Fact]
    public void Timeout_of_a_caller_is_not_delayed_or_replaced_by_the_disposal()
    {
        double seconds = SecondsOf(() => World.Run(() => Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
        {
            using CancellationTokenSource timeout = new(TimeSpan.FromSeconds(5), World.Time);
            await using ServiceStream stream = await _office.Mesh.OpenAsync(To.Name("shop"), "hold");
            await stream.WriteAsync(new byte[150_000], timeout.Token);
            await stream.ReadExactlyAsync(new byte[1], timeout.Token);
        })));

        Assert.InRange(seconds, 5, 6);
    }

    [Fact]
    public void First_bytes_travel_with_the_opening()
    {
        World.Links.Options = World.Links.Options with { MinLatency = TimeSpan.FromMilliseconds(100), MaxLatency = TimeSpan.FromMilliseconds(100) };
        AssertEchoes(Open("echo"), 1);

        Assert.InRange(SecondsOf(() => AssertEchoes(Open("echo"), 1)), 0.2, 0.25);
    }

    [Fact]
    public void Stalled_stream_holds_back_its_writer_but_no_other_stream_or_request()
    {
        Serve(_shop);
        ServiceStream stalled = Open("hold");
        Task writing = World.Begin(() => stalled.WriteAsync(new byte[10_000_000]).AsTask());
        World.Advance(TimeSpan.FromHours(1));

        Assert.False(writing.IsCompleted);
        Assert.InRange(SecondsOf(() => AssertEchoes(Open("echo"), 1000)) + SecondsOf(() => Ask(_office, _shop.Id)), 0, 0.2);
        World.Run(() => _held[0].ReadExactlyAsync(new byte[10_000_000]).AsTask());
        World.Run(() => writing);
    }

    [Fact]
    public void Disposing_sends_the_queued_bytes_and_ends_cleanly()
    {
        ServiceStream stream = Open("hold");
        World.Run(() => stream.WriteAsync(new byte[150_000]).AsTask());
        stream.Dispose();
        World.Advance(TimeSpan.FromMinutes(10));

        Assert.Equal(150_000, ReadAll(_held[0]).Length);
        Assert.Throws<IOException>(() => World.Run(() => _held[0].WriteAsync(new byte[1]).AsTask()));
    }

    [Fact]
    public void Abort_and_a_failing_handler_never_look_like_a_clean_end()
    {
        _shop.Mesh.Accept("fail", async (stream, _, cancel) =>
        {
            await stream.WriteAsync(new byte[7], cancel);
            throw new InvalidOperationException("a secret");
        });
        ServiceStream failed = Open("fail");
        Open("hold").Abort("out of paper");
        Pass(1);

        World.Run(() => failed.ReadExactlyAsync(new byte[7]).AsTask());
        Assert.DoesNotContain("secret", AssertBroken(failed, MeshErrors.HandlerFailed).Message, StringComparison.Ordinal);
        Assert.Contains("out of paper", AssertBroken(_held[0], MeshErrors.StreamAborted).Message, StringComparison.Ordinal);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Handler_that_disposes_its_stream_ends_it_cleanly_only_by_returning(bool throws)
    {
        _shop.Mesh.Accept("report", async (stream, _, cancel) =>
        {
            await using (stream)
                await stream.WriteAsync(new byte[7], cancel);
            await Delay(20, cancel);
            if (throws)
                throw new InvalidOperationException();
        });

        if (throws)
            AssertBroken(Open("report"), MeshErrors.HandlerFailed);
        else
            Assert.Equal(7, ReadAll(Open("report")).Length);
    }

    [Fact]
    public void Disposal_in_the_middle_of_a_write_is_not_a_clean_end()
    {
        ServiceStream stream = Open("hold");
        using CancellationTokenSource timeout = new(TimeSpan.FromSeconds(1), World.Time);
        Assert.ThrowsAny<OperationCanceledException>(() => World.Run(() => stream.WriteAsync(new byte[1_000_000], timeout.Token).AsTask()));

        Assert.Equal(0, SecondsOf(() => Close(stream)), tolerance: 0.01);
        AssertBroken(_held[0], MeshErrors.StreamAborted);
    }

    [Fact]
    public void Awaited_disposal_completes_when_the_bytes_have_arrived()
    {
        ServiceStream stream = OpenAndWrite("hold", 150_000);
        Task closing = World.Begin(() => stream.DisposeAsync().AsTask());
        Pass(60);
        Assert.False(closing.IsCompleted);

        Task<byte[]> reading = World.Runtime.Begin(() => ReadAllAsync(_held[0]));
        World.Run(() => closing);
        _office.Crash();
        Assert.Equal(150_000, World.Run(() => reading).Length);
    }

    [Theory, InlineData("stall", MeshErrors.StreamAborted), InlineData("power", MeshErrors.PeerUnreachable)]
    public void Awaited_disposal_reports_bytes_that_did_not_arrive_once(string fault, string code)
    {
        ServiceStream stream = Open("hold");
        Pass(1);
        if (fault == "power")
            _shop.Crash(isNoticed: false);
        World.Run(() => stream.WriteAsync(new byte[fault == "power" ? 1 : 150_000]).AsTask());

        Assert.Equal(code, Assert.IsType<MeshException>(Assert.Throws<IOException>(() => Close(stream)).InnerException).Code);
        Close(stream);
        if (fault == "stall")
            AssertBroken(_held[0], code);
    }

    [Fact]
    public void Awaited_disposal_reports_a_late_refusal()
    {
        AssertEchoes(Open("echo"), 1);
        OfferLate(_shop, "printer", () => false);
        Pass(5);

        Assert.Throws<IOException>(() => Close(OpenAndWrite("printer", 10)));
    }

    [Fact]
    public void Awaited_disposal_does_not_wait_after_a_response()
    {
        ServiceStream stream = OpenAndWrite("echo", 10);
        World.Run(() => stream.ReadExactlyAsync(new byte[10]).AsTask());
        using IDisposable outage = World.Partition(_shop);

        Assert.Equal(0, SecondsOf(() => Close(stream)), tolerance: 0.01);
        Assert.False(stream.CanRead || stream.CanWrite);
        Assert.Throws<ArgumentNullException>(() => stream.Write(null!, 0, 0));
    }

    [Fact]
    public void Handler_that_does_not_read_learns_that_its_caller_has_gone()
    {
        OpenAndWrite("hold", 10).Dispose();
        Pass(1);

        Assert.True(_held[0].WritesClosed.IsCompletedSuccessfully);
    }

    [Fact]
    public void Stop_waits_for_a_closed_stream_whose_reader_has_paused()
    {
        OpenAndWrite("hold", 150_000).Dispose();
        Task<byte[]> reading = World.Runtime.Begin(async () =>
        {
            await Delay(6);
            return await ReadAllAsync(_held[0]);
        });

        _office.Leave();

        Assert.Equal(150_000, World.Run(() => reading).Length);
    }

    [Theory, InlineData(3), InlineData(1000)]
    public void Stop_waits_a_limited_time_for_a_handler_whose_stream_is_in_use(int rows)
    {
        _shop.Mesh.Accept("report", async (stream, _, cancel) =>
        {
            for (var i = 0; i < rows; i++)
            {
                await Delay(2, cancel);
                await stream.WriteAsync(new byte[1], cancel);
            }
        });
        ServiceStream stream = Open("report");
        Pass(1);

        Assert.InRange(SecondsOf(_shop.Leave), 4, 15);
        if (rows == 3)
            Assert.Equal(rows, ReadAll(stream).Length);
        else
            AssertBroken(stream, MeshErrors.PeerUnreachable);
    }

    [Fact]
    public void Member_that_refuses_late_is_skipped_and_then_avoided()
    {
        var attempts = 0;
        OfferLate(_shop, "web", () => ++attempts < 0);
        OfferLate(Add("shop-2"), "web", () => true);
        Pass(10);

        Assert.All(Enumerable.Range(0, 20), _ => Assert.Equal("shop-2", World.Run(() => _office.Mesh.OpenAsync(To.Any, "web")).Member.Name));
        Assert.InRange(attempts, 1, 5);
    }

    [Fact]
    public void Balanced_stream_ends_with_its_members_presence_only_if_another_can_take_over()
    {
        (ServiceStream balanced, ServiceStream named) = (World.Run(() => _office.Mesh.OpenAsync(To.Any, "echo")), Open("echo"));
        TestPeer second = Add("shop-2");
        Pass(5);
        using (World.Partition(_shop))
        {
            World.WaitUntil(() => _office.Mesh.FindMembers(To.Name("shop")).Count == 0, TimeSpan.FromMinutes(2));
            Pass(5);
            Assert.False(balanced.WritesClosed.IsCompleted);

            OfferServices(second);
            Assert.InRange(SecondsOf(() => AssertBroken(balanced, MeshErrors.PeerUnreachable)), 0, 5);
        }

        AssertEchoes(named, 10);
    }

    [Theory, InlineData(5), InlineData(60)]
    public void Stream_survives_an_outage(int seconds)
    {
        (ServiceStream idle, ServiceStream busy) = (Open("echo"), Open("echo"));
        Pass(44);
        Task<byte[]> echo = World.Runtime.Begin(() => EchoAsync(busy, Noise(3_000_000)));
        Pass(0.2);
        using (World.Partition(_shop))
            Pass(seconds);

        Assert.Equal(Noise(3_000_000), World.Run(() => echo));
        AssertEchoes(idle, 10);
    }

    [Fact]
    public void Idle_stream_lasts_for_days_and_costs_little()
    {
        ServiceStream stream = Open("echo");
        Pass(600);
        long before = World.Links.Counters.BytesDelivered;
        World.Advance(TimeSpan.FromDays(2));

        Assert.InRange(World.Links.Counters.BytesDelivered - before, 1, 2 * 600_000);
        AssertEchoes(stream, 10);
    }

    [Theory]
    [InlineData("leave", true, 1), InlineData("leave", false, 1), InlineData("restart", true, 10), InlineData("restart", false, 10)]
    [InlineData("power", true, 181), InlineData("power", false, 181)]
    public void Stream_breaks_when_the_other_end_is_gone(string fault, bool hitsOpener, int withinSeconds)
    {
        ServiceStream opened = Open("hold");
        Pass(1);
        (TestPeer victim, ServiceStream survivor) = hitsOpener ? (_office, _held[0]) : (_shop, opened);
        if (fault == "leave")
            victim.Leave();
        victim.Crash(isNoticed: fault != "power");
        if (fault == "restart")
            victim.Start();

        Assert.InRange(SecondsOf(() => AssertBroken(survivor, MeshErrors.PeerUnreachable)), 0, withinSeconds);
    }

    [Fact]
    public void Stream_beyond_the_limit_of_its_service_is_refused_until_another_has_ended()
    {
        List<ServiceStream> streams = [.. Enumerable.Range(0, 256).Select(_ => Open("hold"))];
        Assert.Contains("services.streams-per-member", Fails(MeshErrors.Busy, () => Open("hold")).Message, StringComparison.Ordinal);
        AssertEchoes(Open("echo"), 10);

        // The handlers still hold their ends, which the shop counts.
        streams.ForEach(stream => stream.Dispose());
        Pass(1);
        AssertBroken(Open("hold"), MeshErrors.Busy);
        AssertEchoes(Open("echo"), 10);

        _held[0].Dispose();
        Open("hold");
        World.WaitUntil(() => _held.Count == 257);
    }

    [Fact]
    public void Short_streams_leak_no_state()
    {
        List<WeakReference> tunnels = [];
        _shop.Mesh.Accept("watched", (stream, _, cancel) =>
        {
            tunnels.Add(new(stream.Tunnel));
            return stream.CopyToAsync(stream, cancel);
        });
        for (var i = 0; i < 1000; i++)
        {
            ServiceStream stream = Open("watched");
            tunnels.Add(new(stream.Tunnel));
            World.Run(() => stream.WriteAsync(new byte[i % 5 == 0 ? 100_000 : 10]).AsTask());
            if (i % 3 == 0)
                stream.Abort();
            stream.Dispose();
            Pass(0.01);
        }

        Pass(1);
        Assert.Equal((0, 0), (EndpointsOf(_office).OutgoingTunnels.Count, EndpointsOf(_shop).IncomingTunnels.Count));
        GC.Collect();
        Assert.InRange(tunnels.Count(tunnel => tunnel.IsAlive), 0, 4);      // the last ones may be in local variables
    }

    [Fact]
    public void Connections_are_balanced_and_avoid_a_dead_member_and_a_wildcard_handler()
    {
        TestPeer second = Add("shop-2"), dead = Add("shop-3");
        Array.ForEach([second, dead], OfferServices);
        Serve(Add("shop-4"), ">");
        Pass(10);
        dead.Crash(isNoticed: false);

        string?[] chosen = [.. Enumerable.Range(0, 6).Select(_ => World.Run(() => _office.Mesh.OpenAsync(To.Tag("role", "shop"), "hold")).Member.Name)];

        Assert.Equal([("shop", 3), ("shop-2", 3)], chosen.CountBy(name => name!).Select(count => (count.Key, count.Value)).Order());
    }

    [Fact]
    public void Only_offered_services_can_be_opened()
    {
        Assert.Contains("no service 'printer'", Fails(MeshErrors.NoHandler, () => Open("printer")).Message, StringComparison.Ordinal);
        Fails(MeshErrors.NoHandler, () => World.Run(() => _office.Mesh.OpenAsync(To.Any, "printer")));
        Fails(MeshErrors.UnknownPeer, () => World.Run(() => _office.Mesh.OpenAsync(To.Name("nobody"), "echo")));
        Assert.All(["", "a/b", "*", "akka.remote"], name => Fails(MeshErrors.BadTopic, () => Open(name)));
        Fails(MeshErrors.Conflict, () => OfferServices(_shop));
        Fails(MeshErrors.NoHandler, () => Ask(_office, _shop.Id, "echo"));
    }

    [Fact]
    public void Nothing_is_reachable_from_global()
    {
        TestPeer edge = Add("edge", mesh => (mesh.NetworkName, mesh.AllowGlobalFallback) = ("lonely", true)), stranger = World.AddPeer("global");
        OfferServices(edge);
        Serve(edge, options: new() { InGlobal = true });
        World.WaitUntil(() => edge.Mesh.IsUsingGlobalFallback);

        Fails(MeshErrors.PeerUnreachable, () => World.Run(() => stranger.Mesh.OpenAsync(edge.Id, "echo")));
        Fails(MeshErrors.HomeAway, () => World.Run(() => edge.Mesh.OpenAsync(stranger.Id, "echo")));
        Fails(MeshErrors.Forbidden, () => OfferServices(stranger));
    }

    [Fact]
    public void Stream_to_a_distant_member_gets_a_link_of_its_own()
    {
        Array.ForEach([.. Enumerable.Range(0, 12).Select(i => Add($"edge-{i}"))], OfferServices);
        Pass(60);
        TestPeer far = World.Peers.Skip(1).First(peer => _office.Mesh.GetPeers().All(link => link.PeerId != peer.Id));
        ServiceStream stream = World.Run(() => _office.Mesh.OpenAsync(far.Id, "echo"));
        Pass(2);

        using IDisposable withoutForwarders = World.Partition(_office, far);
        Assert.InRange(SecondsOf(() => AssertEchoes(stream, 7)), 0, 0.1);
    }

    [Fact]
    public void Frames_of_remoting_are_flushed_when_a_peer_leaves()
    {
        TestPeer other = Add("other");
        ServiceStream? accepted = null;
        EndpointsOf(other).RemotingListener = tunnel => (accepted = new(tunnel, ((PeerPigeonMesh)other.Mesh).View.Overlay)) is not null;
        Pass(5);
        ServiceStream stream = World.Run(() => ((PeerPigeonMesh)_office.Mesh).OpenRemotingAsync(other.Id));
        Task reading = World.Begin(() => accepted!.ReadExactlyAsync(new byte[4 * ((1 << 20) + 4)]).AsTask());

        Assert.Equal(4, Enumerable.Range(0, 10).Count(_ => stream.Tunnel.TryWriteFrame(new byte[1 << 20])));
        _office.Leave();
        World.Run(() => reading);
    }

    private static EndpointRegistry EndpointsOf(TestPeer peer) => ((PeerPigeonMesh)peer.Mesh).View.Endpoints;

    private static byte[] Noise(int length)
    {
        byte[] bytes = new byte[length];
        new Random(length).NextBytes(bytes);
        return bytes;
    }

    private static async Task<byte[]> ReadAllAsync(Stream stream)
    {
        using MemoryStream all = new();
        await stream.CopyToAsync(all);
        return all.ToArray();
    }

    private static async Task<byte[]> EchoAsync(ServiceStream stream, byte[] bytes)
    {
        Task<byte[]> reading = ReadAllAsync(stream);
        await stream.WriteAsync(bytes);
        stream.CompleteWrites();
        return await reading;
    }

    private void OfferServices(TestPeer peer)
    {
        peer.Mesh.Accept("echo", static (stream, _, cancel) => stream.CopyToAsync(stream, cancel));
        peer.Mesh.Accept("hold", (stream, _, _) =>
        {
            _held.Add(stream);
            return new TaskCompletionSource().Task;
        });
    }

    private ServiceStream Open(string service) => World.Run(() => _office.Mesh.OpenAsync(To.Name("shop"), service));

    private ServiceStream OpenAndWrite(string service, int length)
    {
        ServiceStream stream = Open(service);
        World.Run(() => stream.WriteAsync(new byte[length]).AsTask());
        return stream;
    }

    private void Close(ServiceStream stream) => World.Run(() => stream.DisposeAsync().AsTask(), TimeSpan.FromMinutes(5));

    // As an exposed port does, which first connects to its program.
    private void OfferLate(TestPeer peer, string service, Func<bool> accepts) => EndpointsOf(peer).Add(
        new ServiceListener(((PeerPigeonMesh)peer.Mesh).View.Messaging, service, async (stream, _, cancel) =>
        {
            await Delay(0.05, cancel);
            if (accepts())
                stream.Tunnel.Accept();
            else
                stream.Abort();
            await stream.WritesClosed;
        })
        {
            AcceptsInHandler = true,
        });

    private byte[] ReadAll(Stream stream) => World.Run(() => ReadAllAsync(stream));

    private void AssertEchoes(ServiceStream stream, int length)
    {
        using (stream)
            Assert.Equal(Noise(length), World.Run(() => EchoAsync(stream, Noise(length))));
    }

    private IOException AssertBroken(ServiceStream stream, string code)
    {
        IOException error = Assert.Throws<IOException>(() => ReadAll(stream));
        Assert.Equal(code, Assert.IsType<MeshException>(error.InnerException).Code);
        return error;
    }
}
