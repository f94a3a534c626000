using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Load shedding at a handler, and the caller's choice among instances.</summary>
[Trait("Tier", "Commit")]
public sealed class OverloadTests : MessagingSpec
{
    private static readonly CallOptions Brief = new() { Timeout = TimeSpan.FromSeconds(3) };

    private readonly TestPeer _caller;

    public OverloadTests() : base("akka.loglevel = OFF") => _caller = Add("caller");

    [Theory]
    [InlineData(1, 0.2)]
    [InlineData(8, 1.6)]
    public void At_twice_the_capacity_the_handler_serves_its_capacity_and_the_excess_never_runs(int slots, double seconds)
    {
        List<int> started = Serve(Add("api"), seconds: seconds, options: new() { MaxConcurrency = slots });
        Pass(5);

        string[] outcomes = Load(_caller, perSecond: 10, seconds: 30, Brief);

        Assert.Equal([MeshErrors.Busy, "ok"], outcomes.Distinct().Order());
        Assert.InRange(outcomes[100..].Count(outcome => outcome == "ok"), 95, 115);
        Assert.Equal(outcomes.Index().Where(one => one.Item == "ok").Select(one => one.Index), started);
    }

    [Fact]
    public void Burst_that_fits_into_its_timeout_is_not_refused()
    {
        Serve(Add("api"), seconds: 0.5, options: new() { MaxConcurrency = 2 });
        Ask(_caller, To.Any);

        Assert.All(Load(_caller, perSecond: 1000, seconds: 0.036), outcome => Assert.Equal("ok", outcome));
    }

    [Fact]
    public void One_very_long_request_does_not_make_the_handler_refuse_later_bursts()
    {
        Add("api").Mesh.Handle<int, string>("work", async (request, cancel) =>
        {
            await Delay(request < 0 ? 600 : 0.1, cancel);
            return "api";
        }, new() { MaxConcurrency = 2 });
        Load(_caller, perSecond: 5, seconds: 5);
        _ = BeginAsk(_caller, To.Any, -1, new() { Timeout = TimeSpan.FromHours(1) });
        Pass(601);

        Assert.All(Load(_caller, perSecond: 1000, seconds: 0.016), outcome => Assert.Equal("ok", outcome));
    }

    [Fact]
    public void Handler_whose_line_is_the_bottleneck_keeps_answering_at_its_rate()
    {
        TestPeer api = Add("api");
        api.Mesh.Handle<int, string>("work", (_, _) => Task.FromResult(new string('x', 15_000)));
        Pass(5);
        World.Links.LimitBandwidth(api.Id, 75_000, null);

        string[] outcomes = Load(_caller, perSecond: 10, seconds: 50)[200..];

        Assert.Equal([MeshErrors.Busy, "ok"], outcomes.Distinct().Order());
        Assert.InRange(outcomes.Count(outcome => outcome == "ok"), 130, 160);
    }

    [Fact]
    public void Caller_whose_line_is_the_bottleneck_keeps_getting_replies_at_its_rate()
    {
        Add("api").Mesh.Handle<string, string>("work", (_, _) => Task.FromResult("api"));
        Pass(5);
        World.Links.LimitBandwidth(_caller.Id, 75_000, null);
        List<Task<string>> calls = [];

        for (var i = 0; i < 500; i++, Pass(0.1))
            calls.Add(World.Runtime.Begin(() => _caller.Mesh.AskAsync<string>(To.Any, "work", new string('x', 15_000))));
        Pass(10);

        Assert.Equal([MeshErrors.Busy, "ok"], calls.Select(OutcomeOf).Distinct().Order());
        Assert.InRange(calls[250..400].Count(call => call.IsCompletedSuccessfully), 65, 85);
    }

    [Fact]
    public void Request_behind_a_stuck_handler_is_refused_before_its_deadline()
    {
        List<int> started = Serve(Add("api"), seconds: 100, options: new() { MaxConcurrency = 1 });
        Pass(5);
        _ = BeginAsk(_caller, To.Any, 1, new() { Timeout = TimeSpan.FromMinutes(5) });

        Task<string> queued = BeginAsk(_caller, To.Any, 2, Brief);
        Pass(3);

        Assert.Equal((MeshErrors.Busy, 1), (OutcomeOf(queued), started.Single()));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Failing_or_slow_instance_is_avoided_until_it_recovers(bool fails)
    {
        Serve(Add("api-1"), seconds: 0.05);
        Serve(Add("api-2"), seconds: 0.05);
        (bool isBroken, int runs) = (true, 0);
        Add("api-3").Mesh.Handle<int, string>("work", async (_, cancel) =>
        {
            runs++;
            await Delay(isBroken ? fails ? 0 : 0.6 : 0.05, cancel);
            return isBroken && fails ? throw new IOException("no database") : "api-3";
        });
        Pass(5);

        Load(_caller, perSecond: 5, seconds: 60);
        Assert.InRange(runs, 3, 15);

        isBroken = false;
        Load(_caller, perSecond: 5, seconds: 20);
        runs = 0;
        Load(_caller, perSecond: 5, seconds: 12);
        Assert.Equal(20, runs);
    }

    [Fact]
    public void Instances_that_all_fail_still_share_the_requests()
    {
        var runs = new int[2];
        foreach (int i in (int[])[0, 1])
            Add($"api-{i}").Mesh.Handle<int, string>("work", (_, _) => throw new IOException($"failure {++runs[i]}"));
        Pass(5);

        Assert.All(Load(_caller, perSecond: 10, seconds: 10), outcome => Assert.Equal(MeshErrors.HandlerFailed, outcome));
        Assert.All(runs, count => Assert.InRange(count, 40, 60));
    }
}
