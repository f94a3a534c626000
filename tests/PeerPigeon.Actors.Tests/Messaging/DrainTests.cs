using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>What happens to requests when their handler or their caller stops.</summary>
public sealed class DrainTests : MessagingSpec
{
    private static readonly CallOptions Patient = new() { Timeout = TimeSpan.FromMinutes(1) };

    private readonly TestPeer _caller, _first, _second;

    public DrainTests() => (_caller, _first, _second) = (Add("caller"), Add("api-1"), Add("api-2"));

    [Fact]
    public void Leaving_finishes_running_requests_and_hands_over_the_queued_ones()
    {
        ReceiveOptions two = new() { MaxConcurrency = 2 };
        (List<int> first, List<int> second) = (Serve(_first, seconds: 8, options: two), Serve(_second, seconds: 1, options: two));
        Pass(5);
        Task<string>[] calls = [.. Enumerable.Range(0, 12).Select(i => BeginAsk(_caller, To.Any, i, Patient))];
        Pass(0.5);

        Assert.InRange(SecondsOf(_first.Leave), 7, 8);
        Pass(5);

        Assert.All(calls, call => Assert.Equal("ok", OutcomeOf(call)));
        Assert.Equal((2, 10), (first.Count, second.Count));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(0.04)]
    public void No_request_is_in_flight_when_an_instance_leaves(double seconds)
    {
        (List<int> first, List<int> second) = (Serve(_first, seconds: seconds), Serve(_second, seconds: seconds));
        Pass(5);
        List<Task<string>> calls = [];
        Task load = World.Begin(async () =>
        {
            for (var i = 0; i < 600; i++, await Delay(0.002))
                calls.Add(_caller.Mesh.AskAsync<string>(To.Any, "work", i));
        });
        Pass(0.5);

        _first.Leave();
        World.WaitUntil(() => load.IsCompleted && calls.TrueForAll(call => call.IsCompleted));

        Assert.All(calls, call => Assert.Equal("ok", OutcomeOf(call)));
        Assert.Equal(Enumerable.Range(0, 600), first.Concat(second).Order());
        Assert.NotEmpty(first);
    }

    [Fact]
    public void Leaving_waits_for_a_request_that_has_to_be_retransmitted()
    {
        Serve(_first);
        Serve(_second);
        Pass(5);
        Ask(_caller, _first.Id);
        Pass(1);
        World.Links.Options = World.Links.Options with { Loss = 1 };
        Task<string> call = BeginAsk(_caller, _first.Id);
        Pass(0.1);
        World.Links.Options = World.Links.Options with { Loss = 0 };

        _first.Leave();
        Pass(1);

        Assert.Equal(MeshErrors.NoHandler, OutcomeOf(call));
    }

    [Fact]
    public void Idle_instance_leaves_at_once()
    {
        Serve(_first);
        Ask(_caller, To.Any);

        Assert.InRange(SecondsOf(_first.Leave), 0, 0.2);
    }

    [Fact]
    public void Leaving_waits_for_a_slow_line_that_makes_progress_but_not_for_a_monitor()
    {
        _first.Mesh.Handle<int, string>("work", (_, _) => Task.FromResult(new string('x', 200_000)));
        List<TopicMessage<string>> rows = Subscribe<string>(_caller, "rows");
        Subscribe<string>(_second, ">");
        Pass(5);
        World.Links.LimitBandwidth(_caller.Id, null, 45_000);
        World.Links.LimitBandwidth(_second.Id, null, 45_000);
        Task<string> call = BeginAsk(_caller, To.Any, options: Patient);
        Publish(_first, "rows", Enumerable.Repeat(new string('x', 1000), 200));
        Publish(_first, "noise", Enumerable.Repeat(new string('x', 100_000), 30));
        Pass(0.5);

        Assert.InRange(SecondsOf(_first.Leave), 5, 16);

        Assert.Equal(("ok", 200), (OutcomeOf(call), rows.Count));
    }

    [Fact]
    public void Draining_handler_can_still_call_other_members()
    {
        Serve(_second, "bank", seconds: 5);
        _first.Mesh.Handle<int, string>("work", async (_, cancel) =>
        {
            await Delay(3, cancel);
            return await _first.Mesh.AskAsync<string>(To.Any, "bank", 1, cancel);
        });
        Pass(5);
        Task<string> call = BeginAsk(_caller, To.Any);
        Pass(1);

        _first.Leave();
        Pass(1);

        Assert.Equal("ok", OutcomeOf(call));
    }

    [Theory]
    [InlineData(true, MeshErrors.OutcomeUnknown)]
    [InlineData(false, MeshErrors.NotConnected)]
    public void Error_of_a_stopping_caller_says_whether_its_request_was_sent(bool isSent, string code)
    {
        List<int> started = Serve(_first, seconds: 30);
        Pass(5);
        using IDisposable? cut = isSent ? null : World.Partition(_first);
        Task<string> call = BeginAsk(_caller, _first.Id, options: Patient);
        Pass(0.5);

        _caller.Leave();
        Pass(1);

        Assert.Equal((code, isSent ? 1 : 0), (OutcomeOf(call), started.Count));
    }

    [Fact]
    public void Refusal_does_not_hide_that_an_earlier_member_may_have_run_the_request()
    {
        List<int> started = Serve(_first, seconds: 30);
        Pass(5);
        Task<string> call = BeginAsk(_caller, To.Any, options: Patient with { Idempotent = true });
        Pass(1);
        _second.Mesh.Handle<Uri[], string>("work", (_, _) => Task.FromResult("cannot read a number"));
        Pass(1);

        _first.Crash();
        Pass(20);

        Assert.Equal((MeshErrors.OutcomeUnknown, 1), (OutcomeOf(call), started.Count));
    }

    [Fact]
    public void Handler_can_dispose_itself()
    {
        IAsyncDisposable? handler = null;
        handler = _first.Mesh.Handle<int, string>("work", async (_, cancel) =>
        {
            await Delay(0.1, cancel);
            await handler!.DisposeAsync();
            return "paused";
        });
        Pass(5);

        Assert.Equal("paused", Ask(_caller, To.Any));
        Fails(MeshErrors.NoHandler, () => Ask(_caller, To.Any));
    }
}
