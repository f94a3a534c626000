using PeerPigeon.Simulation;

namespace PeerPigeon.Actors.Tests.Documents;

/// <summary>Each member gets the current versions at its own pace, behind messages and requests.</summary>
[Trait("Tier", "Commit")]
public sealed class BackPressureTests : DocumentBench
{
    private const long SlowLine = 32_000;

    [Fact]
    public void Overwritten_versions_are_not_sent_and_current_ones_keep_arriving()
    {
        SimulatedPeer[] peers = Members(5);
        Array.ForEach(peers, peer => World.Links.LimitBandwidth(peer.Id, SlowLine, SlowLine));
        HashSet<string?> seen = [];

        long bytes = Meter(() =>
        {
            for (var i = 0; i < 200; i++)
            {
                Store(peers[0], "stock", Version(i));
                World.Advance(Second / 20);
                seen.Add(Read(peers[4], "stock"));
            }

            World.Advance(5 * Second);
        });

        Assert.All(peers, peer => Assert.Equal(Version(199), Read(peer, "stock")));
        Assert.InRange(seen.Count, 4, 50);
        Assert.InRange(bytes, 0, 200 * 10_000 * 4 / 5);      // a fifth of one copy of each version for each member
        Assert.InRange(Meter(() => World.Advance(5 * Second)), 0, 5000);

        static string Version(int number) => $"{number}".PadRight(10_000);
    }

    [Theory, InlineData(3UL), InlineData(5UL), InlineData(15UL)]
    public void Small_write_takes_one_trip_per_hop_and_about_one_copy_per_member(ulong seed)
    {
        Seed = seed;
        SimulatedPeer[] peers = Members(12);
        World.Links.Options = new() { MinLatency = Second / 50, MaxLatency = Second / 50 };
        Store(peers[0], "first", 1);
        World.Advance(10 * Minute);
        Dictionary<SimulatedPeer, int> arrivals = [];

        long bytes = Meter(() =>
        {
            Store(peers[5], "second", "value");
            for (var milliseconds = 0; milliseconds <= peers.Length * 20; milliseconds++, World.Advance(Second / 1000))
            {
                foreach (SimulatedPeer peer in peers.Where(peer => peer.Disk.VersionsOf("family:second").Count == 1))
                    arrivals.TryAdd(peer, milliseconds);
            }

            World.Advance(5 * Second);
        });

        // Every member has it one trip after one of its neighbours, however long the path is. An announcement and a fetch would take three.
        Assert.Equal(peers.Length, arrivals.Count);
        Assert.All(peers.Except([peers[5]]), peer => Assert.Contains(NeighboursOf(peer), other => arrivals[peer] - arrivals[other] == 20));

        // A partner that sends a second copy is not rare, but flooding would cost two for every member.
        Assert.InRange(bytes, 0, 14 * (peers[5].Disk.VersionsOf("family:second")[0].Encode().Utf8.Length + 600));
        Assert.Equal(0, peers[5].Mesh.Storage.PendingCount);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(6, false)]
    public void Requests_stay_quick_on_a_slow_line_while_newcomers_catch_up(int count, bool isNewcomerSlow)
    {
        SimulatedPeer server = Add(mesh => mesh.NodeType = NodeType.Server);
        World.Advance(Minute);
        ((IPeerPigeonMesh)server.Mesh).Handle<string, string>("ping", (_, _) => Task.FromResult("pong"));
        for (var i = 0; i < 300 / count; i++)
            Store(server, $"d{i}", new string('x', 3000));
        SimulatedPeer[] leaves = [.. Enumerable.Range(0, count).Select(_ => Add(mesh => mesh.NodeType = NodeType.Leaf))];
        World.Links.LimitBandwidth((isNewcomerSlow ? leaves[0] : server).Id, SlowLine, SlowLine);
        World.Advance(5 * Second);
        Ping();

        TimeSpan[] times = [.. Enumerable.Range(0, 10).Select(_ => Ping())];

        Assert.All(leaves, leaf => Assert.Equal(CatchUpState.Pending, leaf.Mesh.Storage.CatchUp));
        Assert.InRange(times.Max().TotalMilliseconds, 0, isNewcomerSlow ? 400 : 900);
        // The line is used well nevertheless: 1.1 MB take 35 s.
        World.Advance((45 * Second) - TimeSpan.FromTicks(times.Sum(time => time.Ticks)) - (11 * Second));
        Assert.All(leaves, leaf => Assert.Equal(300 / count, Names(leaf).Length));

        TimeSpan Ping()
        {
            DateTimeOffset start = World.Now;
            Run(() => ((IPeerPigeonMesh)leaves[0].Mesh).AskAsync<string>(server.Id, "ping", ""));
            TimeSpan time = World.Now - start;
            World.Advance(Second);
            return time;
        }
    }

    [Fact]
    public void New_write_overtakes_a_long_catch_up()
    {
        SimulatedPeer first = Members(1)[0];
        for (var i = 0; i < 100; i++)
            Store(first, $"d{i}", new string('x', 10_000));
        LimitUpload(first, SlowLine);
        SimulatedPeer newcomer = Add();
        World.Advance(5 * Second);

        Store(first, "urgent", new string('x', 5000));
        World.Advance(2 * Second);

        Assert.Single(newcomer.Disk.VersionsOf("family:urgent"));
        Assert.Equal(CatchUpState.Pending, newcomer.Mesh.Storage.CatchUp);
    }
}
