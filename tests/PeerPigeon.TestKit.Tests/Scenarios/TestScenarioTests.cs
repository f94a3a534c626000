using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Akka.Actor;
using PeerPigeon.Actors;

namespace PeerPigeon.TestKit.Tests;

[Trait("Tier", "Commit")]
public sealed class TestScenarioTests : IDisposable
{
    private const string Markup = "<img src=x onerror=alert(1)>";

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly DirectoryInfo _reports = Directory.CreateTempSubdirectory("scenario-");
    private readonly Dictionary<string, string> _variables = new(StringComparer.Ordinal);

    public void Dispose() => _reports.Delete(recursive: true);

    [Fact]
    public void Correct_system_passes_every_kind_of_fault_and_repeats_exactly()
    {
        TestScenario scenario = new("orders") { Seeds = 3, FaultsPerSeed = 12, CheckDeterminism = true, ReadVariable = _ => null };
        ConcurrentBag<ulong> seeds = [];

        scenario.Run(run =>
        {
            seeds.Add(run.World.Seed);
            Orders(run, keepsState: true);
        });

        Assert.Equal([1UL, 1, 2, 2, 3, 3], seeds.Order().ToArray());
    }

    [Fact]
    public void Failure_is_reduced_explained_and_replayed_by_its_command()
    {
        TestScenario scenario = Scenario(FaultKinds.Crash | FaultKinds.HubOutage | FaultKinds.SlowLine, faults: 8);

        ScenarioFailedException failure = Assert.Throws<ScenarioFailedException>(() => scenario.Run(run => Orders(run, keepsState: false)));

        Assert.Matches("^#. at 0.:.*: office (crashes|loses power).*, and is down for", Assert.Single(failure.Faults));
        Assert.Contains("the invariant 'no booked order is forgotten' is broken at 0", failure.Message, StringComparison.Ordinal);
        Assert.Matches(@"\n  \d\d:\d\d\.\d{3} shop: enqueues 'orders' ", failure.Message);
        Assert.Contains(
            $"dotnet test --filter FullyQualifiedName~{GetType().FullName}.Failure_is_reduced", failure.Message, StringComparison.Ordinal);

        foreach (Match variable in Regex.Matches(failure.Message, @"-e (?<name>\w+)=(?<value>\S+)", RegexOptions.None, Regex.InfiniteMatchTimeout))
            _variables[variable.Groups["name"].Value] = variable.Groups["value"].Value;
        int runs = 0;
        ScenarioFailedException replayed = Assert.Throws<ScenarioFailedException>(() => scenario.Run(run =>
        {
            runs++;
            Orders(run, keepsState: false);
        }));
        Assert.Equal(failure.Message, replayed.Message);
        Assert.Equal(1, runs);
    }

    [Fact]
    public void Timeline_keeps_markup_as_text()
    {
        ScenarioFailedException failure = Fail(run =>
        {
            run.World.AddPeer("shop").OnStart(_ => run.Note(Markup));
            run.Always(Markup, () => false, () => Markup);
        });

        XDocument page = XDocument.Parse(File.ReadAllText(failure.TimelinePath!).Replace("<!DOCTYPE html>", "", StringComparison.Ordinal));
        Assert.Empty(page.Descendants("img"));
        Assert.Contains(page.Descendants("td"), cell => cell.Value == Markup);
        Assert.Empty(failure.Faults);
    }

    [Theory]
    [InlineData(FaultKinds.Crash)]
    [InlineData(FaultKinds.Deployment)]
    [InlineData(FaultKinds.Pause)]
    [InlineData(FaultKinds.Partition)]
    [InlineData(FaultKinds.OneWayPartition)]
    [InlineData(FaultKinds.LineOutage)]
    [InlineData(FaultKinds.SlowLine)]
    [InlineData(FaultKinds.PacketLoss)]
    [InlineData(FaultKinds.HubOutage)]
    [InlineData(FaultKinds.ClockJump)]
    public void Each_fault_disturbs_a_service_and_heals(FaultKinds kind)
    {
        int disturbed = 0;
        Scenario(kind, faults: 3, seeds: 1).Run(run =>
        {
            TestPeer client = AddPeer(run, "client");
            run.Spare(client);
            TestService service = run.World.AddService().OnStart(service => service.Registry.OpenAsync(
                "chain",
                new MeshOptions { NetworkName = "chain", AllowGlobalFallback = false },
                room => room.Mesh.Handle<byte[], DateTimeOffset>("time", (_, _) => Task.FromResult(service.Time.GetUtcNow()))));
            run.World.Advance(5 * Second);
            DateTimeOffset answeredAt = run.World.Time.GetUtcNow();
            _ = client.Begin(async () =>
            {
                byte[] noise = new byte[4000];
                while (true)
                {
                    run.Random.NextBytes(noise);
                    if (await IsPromptAsync(run, client, noise))
                        answeredAt = run.World.Time.GetUtcNow();
                    else
                        disturbed++;
                    await Task.Delay(Second / 2, client.Time);
                }
            });
            run.Eventually("it answers", () => service.IsRunning && run.World.Time.GetUtcNow() - answeredAt < Second);
        });

        Assert.NotEqual(0, disturbed);
    }

    [Fact]
    public void Final_condition_that_never_holds_fails()
    {
        ScenarioFailedException failure = Fail(run => run.Eventually("the books balance", () => false, () => "3 are missing"));

        Assert.Contains(
            "'the books balance' does not hold after the recovery time at 06:00.000.\n3 are missing", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Condition_that_holds_in_no_seed_fails_and_one_seed_is_enough()
    {
        ScenarioFailedException failure = Fail(run =>
        {
            run.Always("nothing breaks", () => true);
            run.Sometimes("the second seed runs", () => run.World.Seed == 2);
            run.Sometimes("a lease expires", () => false);
        });

        Assert.Contains(": 'a lease expires' never held in 4 seeds", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Second_run_of_a_seed_names_the_first_difference()
    {
        TestScenario scenario = new("ids") { Seeds = 1, Faults = FaultKinds.None, CheckDeterminism = true, ReportDirectory = _reports.FullName };

        ScenarioFailedException failure = Assert.Throws<ScenarioFailedException>(() => scenario.Run(run =>
        {
            run.Always("nothing breaks", () => true);
            run.Every(Second, () => run.Note($"order {Guid.NewGuid()}"));
        }));

        Assert.Matches(@"first run:  00:0\S+ test: order \S+ \(step \d+\)\n  second run: 00:0\S+ test: order ", failure.Message);
    }

    [Theory]
    [InlineData("actor", "InvalidDataException was not observed")]
    [InlineData("handler", "InvalidDataException was not observed")]
    [InlineData("workload", "InvalidDataException was not observed")]
    [InlineData("invariant", "InvalidDataException: the stock is negative")]
    [InlineData("set-up", "the set-up threw InvalidDataException")]
    public void Exception_fails_the_run_wherever_it_is_thrown(string place, string expected)
    {
        ScenarioFailedException failure = Fail(run =>
        {
            ThrowIn("set-up");
            TestPeer shop = AddPeer(run, "shop");
            IActorRef actor = shop.ActorOf(Props.Create(() => new Runner()));
            TestPeer office = AddPeer(run, "office");
            shop.Mesh.MessageReceived += (_, _) => ThrowIn("handler");
            run.Every(Second, () => office.Mesh.SendMessageAsync("stock"));
            run.Every(Second, () => actor.Tell(new Action(() => ThrowIn("actor"))));
            run.Every(Second, () => ThrowIn("workload"));
            run.Always("nothing breaks", () => ThrowIn("invariant"));
        });

        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
        Assert.IsType<InvalidDataException>(failure.InnerException);

        bool ThrowIn(string here) => here == place ? throw new InvalidDataException("the stock is negative") : true;
    }

    [Fact]
    public void Actor_that_stays_in_an_asynchronous_handler_fails_the_run()
    {
        ScenarioFailedException failure = Fail(run =>
        {
            AddPeer(run, "shop").ActorOf(Props.Create(() => new Runner()), "till").Tell(Task.Delay(Timeout.Infinite, CancellationToken.None));
            run.Always("nothing breaks", () => true);
        });

        Assert.Contains("/user/till@shop has awaited a task since 00:00.000; check that its task", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Work_that_awaits_a_real_delay_fails_the_run()
    {
        using CancellationTokenSource testEnded = new();
        ScenarioFailedException failure = Fail(run =>
        {
            AddPeer(run, "office").OnStart(async peer => await Task.Delay(TimeSpan.FromDays(1), peer.Time));
            AddPeer(run, "shop").OnStart(async _ => await PauseAsync());
            run.Always("nothing breaks", () => true);
        });

        Assert.Contains("has started a timer of 00:00:50 in real time", failure.Message, StringComparison.Ordinal);

        async Task PauseAsync() => await Task.Delay(50 * Second, testEnded.Token);
    }

    [Fact]
    public void Crash_between_a_write_and_its_confirmation_shows_a_handler_that_is_not_idempotent()
    {
        ScenarioFailedException failure = Assert.Throws<ScenarioFailedException>(() => Scenario(FaultKinds.Crash, faults: 4, seeds: 10).Run(run =>
        {
            List<string> booked = [];
            TestPeer shop = AddPeer(run, "shop");
            AddPeer(run, "office").OnStart(office => office.Mesh.Handle<string, bool>("orders", (order, _) =>
            {
                booked.Add(order);
                return Task.FromResult(true);
            }));
            run.World.WaitUntil(() => shop.Mesh.FindMembers(To.Name("office")).Count == 1);
            int orders = 0;
            run.Every(2 * Second, () => shop.Mesh.EnqueueAsync(To.Name("office"), "orders", $"o{++orders}", TimeSpan.FromHours(1)));
            string? Twice() => booked.CountBy(order => order, StringComparer.Ordinal).FirstOrDefault(count => count.Value > 1).Key;
            run.Eventually("each order is booked once", () => Twice() is null, () => $"{Twice()} was booked twice");
        }));

        Assert.Contains("at its next message", Assert.Single(failure.Faults), StringComparison.Ordinal);
        Assert.Matches(@"First events that mention o\d+:\n.*shop: enqueues.*\n.*office: receives.*\n.*office: receives", failure.Message);
    }

    [Fact]
    public void Persistent_actor_repeats_exactly()
    {
        int runs = 0;
        new TestScenario("ledger") { Seeds = 1, Duration = 20 * Second, Faults = FaultKinds.Crash, CheckDeterminism = true }.Run(run =>
        {
            runs++;
            AddPeer(run, "shop").OnStart(peer => peer.ActorOf(Props.Create(() => new OwnActorTests.Counter("shop"))).Tell(1));
            run.Always("nothing breaks", () => true);
        });

        Assert.Equal(2, runs);
    }

    [Fact]
    public void Misspelt_setting_is_refused()
    {
        TestScenario scenario = new("orders") { Settings = "peerpigeon.fallback.dealy = 2 s" };

        InvalidOperationException error = Assert.Throws<InvalidOperationException>(() => scenario.Run(run => Orders(run, keepsState: true)));

        Assert.Contains("peerpigeon.fallback.dealy", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Allowed_exception_only_restarts_its_actor()
    {
        int thrown = 0;
        Scenario(FaultKinds.None, faults: 0, seeds: 1).Run(run =>
        {
            IActorRef actor = AddPeer(run, "shop").ActorOf(Props.Create(() => new Runner()));
            run.AllowException<InvalidDataException>();
            run.Every(10 * Second, () => actor.Tell(new Action(() => throw new InvalidDataException($"number {++thrown}"))));
            run.Always("nothing breaks", () => true);
        });

        Assert.InRange(thrown, 4, 12);
    }

    [Theory]
    [InlineData("PIGEON_SEED", "seven", "PIGEON_SEED is 'seven'")]
    [InlineData("PIGEON_FAULTS", "1+x", "PIGEON_FAULTS is '1+x'")]
    [InlineData("PIGEON_FAULTS", "9", "names the fault 9, but the schedule of the seed 1 has 1")]
    [InlineData("PIGEON_SEED", "", "PIGEON_SEED is not set")]
    public void Mistyped_variable_is_named(string name, string value, string expected)
    {
        _variables["PIGEON_SEED"] = "1";
        _variables["PIGEON_FAULTS"] = "1";
        _variables[name] = value;

        InvalidOperationException error = Assert.Throws<InvalidOperationException>(
            () => Scenario(FaultKinds.HubOutage, faults: 1).Run(run => run.Always("nothing breaks", () => true)));

        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, "checks nothing")]
    [InlineData(true, "has a start callback")]
    public void Scenario_that_could_not_test_what_it_says_is_refused(bool hasInvariant, string expected)
    {
        InvalidOperationException error = Assert.Throws<InvalidOperationException>(() => Scenario(FaultKinds.All, faults: 1).Run(run =>
        {
            AddPeer(run, "shop");
            if (hasInvariant)
                run.Always("nothing breaks", () => true);
        }));

        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
    }

    // A shop sends orders, and an office books them, with or without a disk.
    private static void Orders(ScenarioRun run, bool keepsState)
    {
        HashSet<int> sent = [];
        HashSet<int> booked = [];
        HashSet<int> disk = [];
        TestPeer shop = AddPeer(run, "shop");
        AddPeer(run, "office").OnStart(office =>
        {
            if (!keepsState)
                disk.Clear();
            office.Mesh.Handle<int, bool>("orders", (order, _) => Task.FromResult(disk.Add(order) | booked.Add(order)));
        });
        run.World.WaitUntil(() => shop.Mesh.FindMembers(To.Name("office")).Count == 1);
        int orders = 0;
        shop.OnStart(async peer =>
        {
            while (!run.IsRecovering)
            {
                int order = ++orders;
                await peer.Mesh.EnqueueAsync(To.Name("office"), "orders", order, TimeSpan.FromHours(1));
                sent.Add(order);
                await Task.Delay(2 * Second, peer.Time);
            }
        });
        run.Always("no booked order is forgotten", () => disk.Count == booked.Count);
        run.Eventually("every order is booked", () => sent.IsSubsetOf(booked));
        run.Sometimes("an order waits", () => sent.Count > booked.Count + 1);
    }

    private static async Task<bool> IsPromptAsync(ScenarioRun run, TestPeer client, byte[] request)
    {
        DateTimeOffset start = client.Time.GetUtcNow();
        try
        {
            DateTimeOffset there = await client.Mesh.AskAsync<DateTimeOffset>(To.Any, "time", request);
            DateTimeOffset end = client.Time.GetUtcNow();
            bool isClockRight = there >= start && there <= end;
            return run.World.Hub.IsUp && end - start < Second / 5 && isClockRight;
        }
        catch (MeshException)
        {
            return false;
        }
    }

    private static TestPeer AddPeer(ScenarioRun run, string name) => run.World.AddPeer(options =>
    {
        options.NetworkName = "chain";
        options.AllowGlobalFallback = false;
        options.Name = name;
        options.StatePath = name;
    });

    private TestScenario Scenario(FaultKinds kinds, int faults, int seeds = 4) => new("orders")
    {
        Seeds = seeds,
        Duration = 60 * Second,
        Faults = kinds,
        FaultsPerSeed = faults,
        ReportDirectory = _reports.FullName,
        ReadVariable = _variables.GetValueOrDefault,
    };

    private ScenarioFailedException Fail(Action<ScenarioRun> setUp) =>
        Assert.Throws<ScenarioFailedException>(() => Scenario(FaultKinds.None, faults: 0).Run(setUp));

    private sealed class Runner : ReceiveActor
    {
        public Runner()
        {
            Receive<Action>(action => action());
            ReceiveAsync<Task>(task => task);
        }
    }
}
