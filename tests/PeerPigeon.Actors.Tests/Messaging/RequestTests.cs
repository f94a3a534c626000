using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

public sealed class RequestTests : MessagingSpec
{
    private static readonly CallOptions Patient = new() { Timeout = TimeSpan.FromMinutes(4) };

    private readonly TestPeer _office, _one, _two;

    public RequestTests()
    {
        (_office, _one, _two) = (Add("office"), Add("edge-1"), Add("edge-2"));
        Pass(20);
    }

    [Fact]
    public void Request_reaches_a_new_handler_by_name_id_or_tag_including_a_local_one()
    {
        Array.ForEach([_office, _one, _two], peer => Serve(peer));

        Assert.Equal(["edge-1", "edge-2", "office"], new[] { To.Name("edge-1"), _two.Id, To.Tag("role", "office") }.Select(to => Ask(_office, to)));
    }

    [Fact]
    public void Requests_to_any_member_are_balanced()
    {
        List<int> one = Serve(_one), two = Serve(_two);
        Pass(1);
        for (var i = 0; i < 10; i++)
            Ask(_office, To.Any);

        Assert.Equal((5, 5), (one.Count, two.Count));
    }

    [Fact]
    public void Request_fails_at_once_without_a_handler_or_after_the_member_left()
    {
        Serve(_one);
        Ask(_office, To.Any);
        _one.Leave();
        Pass(1);

        Assert.InRange(SecondsOf(() => Fails(MeshErrors.UnknownPeer, () => Ask(_office, To.Name("edge-1")))), 0, 0.35);
        Assert.InRange(SecondsOf(() => Fails(MeshErrors.NoHandler, () => Ask(_office, To.Any))), 0, 0.35);
        Fails(MeshErrors.NoHandler, () => Ask(_office, To.Name("edge-2")));
    }

    [Fact]
    public void Detailed_error_comes_back_with_its_type_and_without_its_stack_trace()
    {
        TestPeer detailed = Add("edge-3", mesh => mesh.EnableDetailedErrors = true);
        detailed.Mesh.Handle<int, string>("work", (_, _) => throw new InvalidOperationException("no stock"));
        Pass(20);

        MeshException error = Fails(MeshErrors.HandlerFailed, () => Ask(_office, To.Any));
        Assert.Equal(("System.InvalidOperationException", "no stock"), (error.RemoteType, error.RemoteMessage));
        Assert.DoesNotContain(nameof(RequestTests), error.Message, StringComparison.Ordinal);
        Fails(MeshErrors.BadContent, () => World.Run(() => _office.Mesh.AskAsync<string>(To.Any, "work", "not a number")));
    }

    [Theory, InlineData(2, 2), InlineData(60, 10)]
    public void Cancellation_and_deadline_reach_the_handler(int cancelAfter, int expected)
    {
        World.AllowException<MeshException>();
        (CancellationToken Token, TimeSpan? TimeLeft) seen = default;
        _one.Mesh.Handle<int, string>("work", (_, message, cancel) =>
        {
            seen = (cancel, message.TimeLeft);
            return new TaskCompletionSource<string>().Task;
        });
        using var caller = new CancellationTokenSource(TimeSpan.FromSeconds(cancelAfter), World.Time);
        Task call = World.Begin(() => _office.Mesh.AskAsync<string>(To.Any, "work", 1, caller.Token));

        Assert.InRange(SecondsOf(() => World.WaitUntil(() => seen.Token.IsCancellationRequested)), expected, expected + 0.1);
        Assert.InRange(seen.TimeLeft!.Value.TotalSeconds, 9, 10);
        Assert.Equal(cancelAfter == expected, call.IsCanceled);
    }

    [Fact]
    public void Request_that_arrives_after_its_deadline_does_not_run()
    {
        List<int> started = Serve(_one);
        Ask(_office, To.Any);
        using (World.Partition(_one))
            Fails(MeshErrors.OutcomeUnknown, () => Ask(_office, To.Any));
        Pass(120);

        Assert.Single(started);
        Assert.Equal("edge-1", Ask(_office, To.Any));
    }

    [Fact]
    public void Request_runs_once_on_lossy_links()
    {
        List<int> started = Serve(_one);
        Pass(1);
        World.Links.Options = World.Links.Options with { Loss = 0.1, Duplication = 0.3, Reordering = 0.3 };
        for (var i = 0; i < 100; i++)
            Ask(_office, To.Any, options: Patient);

        Assert.Equal(100, started.Count);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Accepted_request_fails_over_only_if_it_is_idempotent(bool isIdempotent)
    {
        Serve(_one, seconds: 5);
        Task<string> call = BeginAsk(_office, To.Any, options: new() { Idempotent = isIdempotent });
        Pass(1);
        List<int> second = Serve(_two);
        _one.Crash();

        if (isIdempotent)
            Assert.Equal("edge-2", World.Run(() => call));
        else
            Fails(MeshErrors.OutcomeUnknown, () => World.Run(() => call));
        Assert.Equal(isIdempotent ? 1 : 0, second.Count);
    }

    [Fact]
    public void Request_that_was_never_sent_fails_over()
    {
        Array.ForEach([_one, _two], peer => Serve(peer));
        Pass(1);
        _one.Crash(isNoticed: false);

        Assert.Equal(["edge-2", "edge-2"], [Ask(_office, To.Any), Ask(_office, To.Any)]);
        Fails(MeshErrors.PeerUnreachable, () => Ask(_office, _one.Id));
    }

    [Fact]
    public void Restarted_member_does_not_get_the_old_request_and_serves_new_ones()
    {
        Serve(_one);
        Ask(_office, To.Any);
        _one.Crash();
        Task<string> call = BeginAsk(_office, To.Any, request: 2, Patient);
        Pass(0.5);
        _one.Start();
        List<int> started = Serve(_one);

        Fails(MeshErrors.OutcomeUnknown, () => World.Run(() => call));
        Assert.Equal("edge-1", Ask(_office, To.Any));
        Assert.Equal([1], started);
    }

    [Fact]
    public void Concurrency_and_queue_of_a_handler_are_bounded()
    {
        List<int> started = Serve(_one, seconds: 2, options: new() { MaxConcurrency = 2, Capacity = 1 });
        Task<string>[] calls = [.. Enumerable.Range(0, 4).Select(i => BeginAsk(_office, To.Any, i))];
        Pass(1);

        Assert.Equal(2, started.Count);
        Fails(MeshErrors.Busy, () => World.Run(() => calls[3]));
        Assert.Equal("edge-1", World.Run(() => calls[2]));
    }

    [Fact]
    public void Disposing_a_handler_finishes_its_running_request_and_hands_over_the_queued_one()
    {
        IAsyncDisposable handler = _one.Mesh.Handle<int, string>("work", async (_, cancel) =>
        {
            await Delay(3, cancel);
            return "finished";
        }, new() { MaxConcurrency = 1 });
        Task<string>[] calls = [BeginAsk(_office, To.Any), BeginAsk(_office, To.Any)];
        Pass(1);
        Serve(_two);
        Pass(1);

        Assert.InRange(SecondsOf(() => World.Run(async () => await handler.DisposeAsync())), 1, 2);
        Assert.Equal(["finished", "edge-2"], calls.Select(call => World.Run(() => call)));
    }

    [Fact]
    public void Asking_all_yields_one_outcome_for_each_match_and_ends_at_the_deadline()
    {
        Array.ForEach([_office, _one], peer => Serve(peer));
        Serve(_two, seconds: 60);
        List<MemberReply<string>> replies = [];

        Assert.InRange(SecondsOf(() => replies = AskAll(_office, To.Tag("role", "edge"))), 10, 10.1);
        Assert.Equal([("edge-1", null), ("edge-2", MeshErrors.OutcomeUnknown)], replies.Select(reply => (reply.FromName, reply.Error?.Code)));
        Assert.Empty(AskAll(_office, To.All, "other"));
    }

    [Theory, InlineData("work"), InlineData(">")]
    public void Asking_all_reports_a_member_that_withdraws_its_handler_meanwhile(string pattern)
    {
        Serve(_two);
        IAsyncDisposable handler = _one.Mesh.Handle<int, string>(pattern, (_, _) => Task.FromResult("edge-1"));
        Pass(1);
        _ = World.Begin(() => handler.DisposeAsync().AsTask());

        Assert.Equal(
            [("edge-1", MeshErrors.NoHandler), ("edge-2", null)],
            AskAll(_office, To.All).Select(reply => (reply.FromName, reply.Error?.Code)).OrderBy(one => one.FromName, StringComparer.Ordinal));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Asking_all_counts_a_member_as_absent_while_it_stops_or_starts(bool hasRestarted)
    {
        TestPeer edge = Add("edge-3", mesh => mesh.StatePath = "edge-3");
        Pass(20);
        IAsyncDisposable handler = edge.Mesh.Handle<int, string>("work", (_, _) => Task.FromResult("edge-3"));
        Pass(1);
        World.Run(() => handler.DisposeAsync().AsTask());
        if (hasRestarted)
        {
            edge.Leave();
            edge.Start();
        }

        Pass(10);
        Assert.Empty(AskAll(_office, To.All));
        Assert.Equal([("edge-3", MeshErrors.UnknownPeer)], AskIncludingAbsent().Select(reply => (reply.FromName, reply.Error?.Code)));
        Pass(300);
        Assert.Empty(AskIncludingAbsent());

        List<MemberReply<string>> AskIncludingAbsent() => World.Run(async () =>
            await _office.Mesh.AskAllAsync<string>(To.All, "work", 1, new CallOptions { IncludeAbsent = true }).ToListAsync());
    }

    [Fact]
    public void Asking_all_omits_a_member_whose_merged_patterns_only_seem_to_match()
    {
        for (var i = 0; i < 60; i++)
            Serve(_one, $"jobs.of-a-kind-with-a-long-name-{i}");
        Pass(10);

        Assert.Empty(AskAll(_office, To.All, "jobs.other"));
    }

    [Fact]
    public void Session_outlives_a_long_request_and_reopens_after_a_long_pause()
    {
        Serve(_one, seconds: 1000);
        Serve(_one, "quick");
        Task<string> call = BeginAsk(_office, To.Any, options: new() { Timeout = TimeSpan.FromHours(1) });
        Pass(2000);

        Assert.Equal(["edge-1", "edge-1"], [World.Run(() => call), Ask(_office, To.Any, "quick")]);
    }

    [Fact]
    public void Handler_survives_a_disconnect()
    {
        Serve(_one);
        Ask(_office, To.Any);
        World.Run(() => _one.Mesh.DisconnectAsync());
        Fails(MeshErrors.NotConnected, () => Ask(_one, To.Any));
        World.Run(() => _one.Mesh.ConnectAsync());
        Pass(10);

        Assert.Equal("edge-1", Ask(_office, To.Any));
    }
}
