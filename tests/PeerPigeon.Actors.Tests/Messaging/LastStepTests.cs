using Akka.Event;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>What the last step of a stop or a disconnect waits for, and which losses it reports.</summary>
public sealed class LastStepTests : MessagingSpec
{
    private static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(40);
    private static readonly StoreOptions Shared = new() { Space = DocumentSpace.Shared };

    private readonly Listener _warnings = new();
    private readonly TestPeer _leaver, _other;

    public LastStepTests()
        : base("akka.loglevel = WARNING\nakka.stdout-loglevel = OFF")
    {
        World.Links.Options = World.Links.Options with { MinLatency = Latency, MaxLatency = Latency };
        World.System.EventStream.Subscribe(_warnings, typeof(Warning));
        _leaver = Add("leaver");
        _other = Add("other");
    }

    private IEnumerable<string> Losses => _warnings.Messages.Select(warning => $"{warning}")
        .Where(text => text.Contains("were dropped", StringComparison.Ordinal) || text.Contains("may be lost", StringComparison.Ordinal));

    [Theory]
    [InlineData(false, null)]
    [InlineData(false, "workers")]
    [InlineData(true, null)]
    [InlineData(true, "workers")]
    public void Publication_of_a_timer_either_arrives_or_fails(bool isDisconnect, string? group)
    {
        List<TopicMessage<int>> received = Subscribe<int>(_other, "ticks", new() { Group = group });
        Pass(5);
        IPeerPigeonMesh mesh = _leaver.Mesh;
        List<Task> calls = Repeat(tick => mesh.PublishAsync("ticks", tick));

        Assert.InRange(SecondsToLeave(_leaver, isDisconnect), 0, 1);
        Pass(1);

        Assert.Equal(["ok", MeshErrors.NotConnected], calls.Select(OutcomeOf).Distinct());
        Assert.Equal(calls.Count(call => call.IsCompletedSuccessfully), received.Count);
        Assert.Empty(Losses);
    }

    [Theory]
    [MemberData(nameof(Producers))]
    [Trait("Tier", "Commit")]
    public void Steady_calls_do_not_prolong_the_step(string kind, bool isIncoming, bool isDisconnect)
    {
        TestPeer[] peers = [.. Enumerable.Range(0, 4).Select(i => Add($"peer-{i}", mesh => mesh.StatePath = kind == "durable" ? $"{i}" : null))];
        TestPeer leaver = peers[0];
        foreach (TestPeer peer in peers)
        {
            Serve(peer);
            Subscribe<int>(peer, "ticks");
            peer.Mesh.Accept("echo", (_, _, _) => Task.CompletedTask);
        }

        Pass(5);
        foreach (TestPeer other in peers[1..])
        {
            List<Task> calls = Repeat(isIncoming ? CallOf(kind, other.Mesh, leaver.Id) : CallOf(kind, leaver.Mesh, other.Id));
            Assert.Equal("ok", OutcomeOf(calls[0]));
            Pass(0.007);
        }

        Assert.InRange(SecondsToLeave(leaver, isDisconnect), 0, 1);
        Assert.Empty(Losses);
    }

    public static TheoryData<string, bool, bool> Producers()
    {
        TheoryData<string, bool, bool> rows = [];
        foreach (string kind in (string[])["publication", "request", "all", "ping", "stream", "durable", "document", "record", "broadcast", "direct"])
        {
            rows.Add(kind, false, false);
            rows.Add(kind, false, true);
            rows.Add(kind, true, false);
            rows.Add(kind, true, true);
        }

        return rows;
    }

    [Fact]
    public void Publication_after_a_switch_is_accepted()
    {
        List<TopicMessage<int>> received = Subscribe<int>(_other, "ticks");
        Pass(5);
        Publish(_leaver, "ticks", 1);

        World.Run(async () =>
        {
            await _leaver.Mesh.DisconnectAsync();
            await _leaver.Mesh.ConnectAsync();
            await _leaver.Mesh.PublishAsync("ticks", 2);
        });

        World.WaitUntil(() => received.Count == 2);
    }

    [Fact]
    public void Request_handler_can_publish_while_a_disconnect_waits_for_it()
    {
        List<TopicMessage<int>> received = Subscribe<int>(_other, "done");
        _leaver.Mesh.Handle<int, string>("work", async (request, cancel) =>
        {
            await Delay(1, cancel);
            await _leaver.Mesh.PublishAsync("done", request, cancel);
            return "done";
        });
        Pass(5);
        Task<string> call = BeginAsk(_other, To.Any);
        Pass(0.5);

        SecondsToLeave(_leaver, isDisconnect: true);

        Assert.Equal(("ok", 1), (OutcomeOf(call), received.Count));
    }

    [Fact]
    public void Update_that_began_before_the_stop_completes()
    {
        Pass(5);
        Task update = World.Runtime.Begin(() => _leaver.Mesh.Storage.UpdateAsync("state", _ => "stopped", Shared));

        _leaver.Leave();

        Assert.Equal("ok", OutcomeOf(update));
    }

    [Theory]
    [InlineData(0, false, false)]
    [InlineData(47, false, false)]
    [InlineData(47, false, true)]
    [InlineData(310, false, false)]
    [InlineData(5, true, false)]
    public void Subscriber_that_has_stopped_is_neither_awaited_nor_reported(int secondsAgo, bool restarts, bool isLeaf)
    {
        Subscribe<int>(_other, "ticks");
        TestPeer publisher = isLeaf ? AddLeaf() : _leaver;
        Pass(5);
        Publish(publisher, "ticks", 1);
        Pass(1);
        _other.Leave();
        Publish(publisher, "ticks", 2);
        Pass(secondsAgo);
        if (restarts)
        {
            _other.Start();
            Pass(5);
        }

        Publish(publisher, "ticks", 3);

        Assert.InRange(SecondsOf(publisher.Leave), 0, 1);
        Assert.Empty(Losses);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(0.1)]
    public void Subscriber_that_stops_while_the_publisher_joins_is_not_reported(double pause)
    {
        Subscribe<int>(_other, "ticks");
        Pass(5);
        TestPeer newcomer = AddPublisherThatJoinsLate();
        World.WaitUntil(() => _leaver.Mesh.FindMembers(To.Name("newcomer")).Count > 0);
        Pass(pause);
        _other.Leave();
        Pass(8);

        newcomer.Leave();

        Assert.Empty(Losses);
    }

    [Fact]
    public void Stopped_replica_of_a_group_is_not_reported()
    {
        List<TopicMessage<int>> first = Subscribe<int>(_other, "ticks", new() { Group = "workers" });
        List<TopicMessage<int>> second = Subscribe<int>(Add("second"), "ticks", new() { Group = "workers" });
        Pass(5);
        IPeerPigeonMesh mesh = _leaver.Mesh;
        List<Task> calls = Repeat(tick => mesh.PublishAsync("ticks", tick));
        _other.Leave();
        Pass(47);

        _leaver.Leave();

        Assert.Equal(calls.Count(call => call.IsCompletedSuccessfully), first.Count + second.Count);
        Assert.Empty(Losses);
    }

    [Fact]
    public void Group_without_a_running_member_is_reported()
    {
        Subscribe<int>(_other, "ticks", new() { Group = "workers" });
        Pass(5);
        _other.Crash();
        Pass(47);
        Publish(_leaver, "ticks", 1);

        _leaver.Leave();

        Assert.Contains("its members have been unreachable since", Assert.Single(Losses));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(109)]
    public void Report_of_a_crashed_subscriber_says_since_when_it_is_unreachable(int secondsAgo)
    {
        Subscribe<int>(_other, "ticks");
        Pass(5);
        IPeerPigeonMesh mesh = _leaver.Mesh;
        Repeat(tick => mesh.PublishAsync("ticks", tick));
        DateTimeOffset crash = World.Time.GetUtcNow();
        _other.Crash();
        Pass(secondsAgo);

        _leaver.Leave();

        string warning = Assert.Single(Losses);
        Assert.Contains(Enumerable.Range(0, 3), delay => warning.Contains($"it has been unreachable since {crash.AddSeconds(delay):u}"));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void Subscriber_that_has_crashed_is_reported(bool hasLeftBefore, bool isLeaf)
    {
        List<TopicMessage<int>> received = Subscribe<int>(_other, "ticks");
        TestPeer publisher = isLeaf ? AddLeaf() : _leaver;
        Pass(5);
        if (hasLeftBefore)
        {
            World.Run(() => _other.Mesh.DisconnectAsync());
            Pass(1);
        }

        Publish(publisher, "ticks", 1);
        if (hasLeftBefore)
            World.Run(() => _other.Mesh.ConnectAsync());
        World.WaitUntil(() => received.Count == 1);
        Pass(1);
        _other.Crash();
        Pass(47);
        Publish(publisher, "ticks", 2);

        publisher.Leave();

        Assert.NotEmpty(Losses);
    }

    [Fact]
    public void Backlog_that_a_subscriber_had_long_before_it_stopped_is_reported()
    {
        Subscribe<string>(_other, "ticks");
        Pass(5);
        World.Links.LimitBandwidth(_other.Id, 10_000, 10_000);
        Publish(_leaver, "ticks", Enumerable.Repeat(new string('x', 1000), 200));
        Pass(8);
        _other.Leave();
        Pass(47);

        _leaver.Leave();

        Assert.Contains("it left the network at", Assert.Single(Losses));
    }

    private static Func<int, Task> CallOf(string kind, IPeerPigeonMesh mesh, PeerId to) => tick => kind switch
    {
        "publication" => mesh.PublishAsync("ticks", tick),
        "request" => mesh.AskAsync<string>(to, "work", tick),
        "all" => mesh.AskAllAsync<string>(To.Any, "work", tick).ToListAsync().AsTask(),
        "ping" => mesh.PingAsync(to),
        "stream" => mesh.OpenAsync(to, "echo"),
        "durable" => mesh.EnqueueAsync(to, "work", tick, TimeSpan.FromHours(1)),
        "document" => mesh.Storage.StoreAsync($"tick/{tick}", new JValue(tick), Shared),
        "record" => mesh.Dht.PutAsync($"tick/{tick}", tick),
        "broadcast" => mesh.SendMessageAsync($"{tick}"),
        _ => mesh.SendDirectMessageAsync(to, new JValue(tick)),
    };

    private TestPeer AddPublisherThatJoinsLate()
    {
        World.Hub.Crash();
        TestPeer newcomer = Add("newcomer");
        IPeerPigeonMesh mesh = newcomer.Mesh;
        Repeat(tick => mesh.PublishAsync("ticks", tick));
        Pass(2);
        World.Hub.Start();
        return newcomer;
    }

    private TestPeer AddLeaf()
    {
        Add("server", mesh => mesh.NodeType = NodeType.Server);
        return Add("leaf", mesh => mesh.NodeType = NodeType.Leaf);
    }

    private double SecondsToLeave(TestPeer peer, bool isDisconnect) =>
        SecondsOf(isDisconnect ? () => World.Run(() => peer.Mesh.DisconnectAsync()) : peer.Leave);

    // Like a timer that outlives the host's services, it makes a call every 20 ms without awaiting the previous one.
    private List<Task> Repeat(Func<int, Task> call)
    {
        List<Task> calls = [];
        _ = World.Begin(async () =>
        {
            while (true)
            {
                calls.Add(call(calls.Count));
                await Delay(0.02);
            }
        });
        Pass(1);
        return calls;
    }
}
