using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>The limit on the running handlers of a host, under which its rooms take turns.</summary>
public sealed class HandlerLimitTests : MessagingSpec
{
    private const int Limit = 3;

    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly CallOptions Patient = new() { Timeout = TimeSpan.FromHours(1) };

    private readonly TestService _service;
    private readonly List<string> _started = [];
    private int _running, _peak;

    public HandlerLimitTests() : base($"peerpigeon.messaging.host-handlers = {Limit}") => _service = World.AddService();

    [Theory, InlineData("request"), InlineData("publication"), InlineData("work"), InlineData("named"), InlineData("batch")]
    public void Every_kind_of_message_keeps_the_limit_and_rooms_take_turns(string kind)
    {
        const int Each = 6;
        MeshHandle[] rooms = [.. "abcde".Select(name => Open($"{name}"))];
        foreach (MeshHandle room in rooms)
        {
            if (kind == "batch")
                room.Mesh.HandleBatch<int>("job", (jobs, _) => RunAsync(room, 1, jobs.Count), new ReceiveOptions { MaxBatchSize = 2 });
            else
                room.AddHandler("job", (TopicMessage<int> _) => RunAsync(room, 1));
        }

        Pass(5);
        foreach (IPeerPigeonMesh mesh in rooms.SelectMany(room => Enumerable.Repeat(room.Mesh, Each)))
        {
            _ = World.Begin(() => kind switch
            {
                "request" => mesh.AskAsync<object>(mesh.PeerId, "job", 0, Patient),
                "publication" => mesh.PublishAsync("job", 0),
                "named" => mesh.EnqueueAsync(mesh.PeerId, "job", 0, Day),
                _ => mesh.EnqueueAsync(To.Any, "job", 0, Day),
            });
        }

        World.WaitUntil(() => _started.Count == rooms.Length * Each, TimeSpan.FromMinutes(1));

        Assert.Equal(Limit, _peak);
        Assert.Equal(rooms.Length, _started.Take(_started.Count / 2).Distinct().Count());
    }

    [Fact]
    public void Room_whose_handlers_hang_leaves_a_turn_for_the_others()
    {
        Occupy("noisy", calls: 20, seconds: 3000);
        MeshHandle quiet = Open("quiet");
        quiet.AddHandler("job", (TopicMessage<int> _) => 1);

        Assert.InRange(SecondsOf(() => World.Run(() => AskSelf(quiet))), 0, 0.1);
        Assert.Equal(Limit - 1, _peak);
    }

    [Fact]
    public void Quiet_room_waits_for_one_handler_and_not_for_the_backlogs()
    {
        Occupy("a", calls: 50, seconds: 1);
        Occupy("b", calls: 50, seconds: 1);
        MeshHandle quiet = Open("quiet");
        quiet.AddHandler("job", (TopicMessage<int> _) => 1);

        Assert.InRange(SecondsOf(() => World.Run(() => AskSelf(quiet))), 0, 1.1);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Wait_for_a_turn_costs_a_durable_message_neither_time_nor_attempts(bool isWork)
    {
        MeshHandle room = Open("acme");
        List<int> attempts = [];
        room.AddHandler("job", async (TopicMessage<int> job, CancellationToken cancel) =>
        {
            await Delay(4, cancel);
            attempts.Add(job.Attempt);
        });
        TestPeer till = Add("till", options => (options.NetworkName, options.StatePath) = ("acme", "till"));
        Pass(10);
        OccupyAllTurns(seconds: 600);

        CallOptions once = new() { MaxAttempts = 1, WorkTimeout = TimeSpan.FromSeconds(5) };
        EnqueuedMessage sent = World.Run(() => till.Mesh.EnqueueAsync(isWork ? To.Any : room.Mesh.PeerId, "job", 0, Day, once));
        Pass(590);
        Assert.Empty(attempts);

        World.Run(() => till.Mesh.WaitForReceiptAsync(sent.MessageId), TimeSpan.FromMinutes(5));
        Assert.Equal([1], attempts);
    }

    [Fact]
    public void Handlers_that_ask_each_other_do_not_deadlock()
    {
        MeshHandle[] rooms = [Open("a"), Open("b"), Open("c")];
        foreach ((MeshHandle room, MeshHandle next) in rooms.Zip([.. rooms[1..], rooms[0]]))
        {
            room.AddHandler("job", (TopicMessage<int> _) => AskSelf(next, "middle"));
            room.AddHandler("middle", (TopicMessage<int> _) => AskSelf(next, "inner"));
            room.AddHandler("inner", (TopicMessage<int> _) => RunAsync(room, 1));
        }

        IEnumerable<Task> calls = rooms.SelectMany(room => Enumerable.Repeat(room, 4)).Select(room => AskSelf(room));

        Assert.InRange(SecondsOf(() => World.Run(() => Task.WhenAll(calls))), 4, 6);
        Assert.Equal(Limit, _peak);
    }

    [Fact]
    public void Handlers_that_wait_for_a_receipt_of_their_own_host_do_not_deadlock()
    {
        MeshHandle room = Open("acme");
        room.AddHandler("step", (TopicMessage<int> _) => RunAsync(room, 1));
        room.AddHandler("job", async (TopicMessage<int> _) =>
        {
            EnqueuedMessage step = await room.Mesh.EnqueueAsync(To.Any, "step", 0, Day);
            await room.Mesh.WaitForReceiptAsync(step.MessageId);
        });

        World.Run(() => Task.WhenAll(Enumerable.Range(0, 8).Select(_ => AskSelf(room))));

        Assert.Equal(8, _started.Count);
    }

    [Fact]
    public void Waiting_request_is_refused_at_its_deadline_or_beyond_the_capacity_and_never_runs_after_a_cancellation()
    {
        MeshHandle room = Open("acme");
        room.AddHandler("job", new ReceiveOptions { Capacity = 2 }, (TopicMessage<int> _) => RunAsync(room, 1));
        OccupyAllTurns(seconds: 100);
        using CancellationTokenSource cancel = new(TimeSpan.FromSeconds(20), World.Time);

        Task hasty = World.Runtime.Begin(() => room.Mesh.AskAsync<object>(room.Mesh.PeerId, "job", 0));
        Task cancelled = World.Runtime.Begin(() => room.Mesh.AskAsync<object>(room.Mesh.PeerId, "job", 0, Patient, cancel.Token));
        Task excess = World.Runtime.Begin(() => room.Mesh.AskAsync<object>(room.Mesh.PeerId, "job", 0, Patient));
        Pass(120);

        Assert.Equal([MeshErrors.Busy, "Canceled", MeshErrors.Busy], [OutcomeOf(hasty), OutcomeOf(cancelled), OutcomeOf(excess)]);
        Assert.DoesNotContain("acme", _started);
        AssertAllTurnsAreFree();
    }

    [Fact]
    public void Closing_room_hands_its_waiting_requests_and_work_to_another_replica()
    {
        MeshHandle room = Open("acme");
        room.AddHandler("job", (TopicMessage<int> _) => RunAsync(room, 1));
        TestPeer till = Add("till", options => (options.NetworkName, options.StatePath) = ("acme", "till"));
        Pass(10);
        OccupyAllTurns(seconds: 100);
        Task<string> request = World.Runtime.Begin(() => till.Mesh.AskAsync<string>(To.Any, "job", 0, Patient));
        EnqueuedMessage work = World.Run(() => till.Mesh.EnqueueAsync(To.Any, "job", 0, Day));
        Pass(1);
        Serve(Add("other", options => options.NetworkName = "acme"), "job");
        Pass(10);

        Assert.InRange(SecondsOf(() => World.Run(() => room.DisposeAsync().AsTask())), 0, 5);

        Assert.Equal("other", World.Run(() => request));
        World.Run(() => till.Mesh.WaitForReceiptAsync(work.MessageId));
        Assert.DoesNotContain("acme", _started);
        Pass(100);
        AssertAllTurnsAreFree();
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Handlers_that_outlive_their_rooms_keep_no_turns(bool crashes)
    {
        World.AllowException<MeshException>();
        OccupyAllTurns(seconds: 3000);

        if (crashes)
            _service.Crash();
        else
            _service.Leave();
        _service.Start();

        AssertAllTurnsAreFree();
    }

    private static Task<object> AskSelf(MeshHandle room, string topic = "job") => room.Mesh.AskAsync<object>(room.Mesh.PeerId, topic, 0, Patient);

    private MeshHandle Open(string name) =>
        World.Run(() => _service.Registry.OpenAsync(name, new MeshOptions { AllowGlobalFallback = false, StatePath = name }));

    private async Task RunAsync(MeshHandle room, double seconds, int messages = 1)
    {
        _started.AddRange(Enumerable.Repeat(room.Name, messages));
        _running++;
        _peak = Math.Max(_peak, _running);
        await Delay(seconds);
        _running--;
    }

    private void Occupy(string name, int calls, double seconds)
    {
        MeshHandle room = Open(name);
        room.AddHandler("job", (TopicMessage<int> _) => RunAsync(room, seconds));
        for (var call = 0; call < calls; call++)
            _ = World.Runtime.Begin(() => AskSelf(room));
        Pass(0.5);
    }

    private void OccupyAllTurns(double seconds, string prefix = "noisy")
    {
        Occupy($"{prefix}-1", Limit - 1, seconds);
        Occupy($"{prefix}-2", calls: 1, seconds);
    }

    private void AssertAllTurnsAreFree()
    {
        _started.Clear();
        OccupyAllTurns(seconds: 10, prefix: "probe");
        Assert.Equal(Limit, _started.Count);
    }
}
