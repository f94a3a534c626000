using PeerPigeon.Actors;

namespace PeerPigeon.TestKit.Tests;

/// <summary>The application's code ends with its peer, and the mesh's own code stays on the world's thread.</summary>
[Trait("Tier", "Commit")]
public sealed class ProcessTests : IDisposable
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly TestWorld _world = new(Seeds.Of(1), "akka.loglevel = ERROR");
    private readonly TestPeer _office, _shop;
    private readonly List<string> _writes = [];

    public ProcessTests()
    {
        _office = _world.AddFirstAdmin(mesh => (mesh.NetworkName, mesh.Name, mesh.StatePath) = ("chain", "office", "state"));
        _shop = Invite("shop");
        _world.WaitUntil(() => _shop.Mesh.FindMembers(To.Name("office")).Count == 1);
    }

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData("request")]
    [InlineData("durable")]
    [InlineData("subscription")]
    [InlineData("event")]
    [InlineData("service")]
    public void Crash_stops_a_handler_between_two_writes(string kind)
    {
        IPeerPigeonMesh office = _office.Mesh, shop = _shop.Mesh;
        office.Handle<int, bool>("sales", (_, _) => WriteTwiceAsync());
        office.MessageReceived += (_, _) => _ = WriteTwiceAsync();
        office.Accept("till", (_, _, _) => WriteTwiceAsync());
        _ = _office.Begin(async () =>
        {
            await foreach (TopicMessage<int> _ in office.SubscribeAsync<int>("prices"))
                await WriteTwiceAsync();
        });
        _world.Advance(Minute);
        _world.AllowException<MeshException>();
        _ = _world.Begin(() => kind switch
        {
            "request" => shop.AskAsync<bool>(To.Name("office"), "sales", 1),
            "durable" => shop.EnqueueAsync(To.Name("office"), "sales", 1, Minute * 60),
            "subscription" => shop.PublishAsync("prices", 1),
            "event" => shop.SendMessageAsync("hello"),
            _ => shop.OpenAsync(To.Name("office"), "till"),
        });
        _world.WaitUntil(() => _writes.Count == 1);

        _office.Crash();
        _world.Advance(Minute);

        Assert.Equal(["first"], _writes);
    }

    [Fact]
    public void Handler_of_a_restarted_peer_runs_and_a_clean_stop_lets_it_finish()
    {
        _office.Crash();
        _office.Start();
        _office.Mesh.Handle<int, bool>("sales", (_, _) => WriteTwiceAsync());
        _world.Run(() => _shop.Mesh.EnqueueAsync(To.Name("office"), "sales", 1, Minute * 60));
        _world.WaitUntil(() => _writes.Count == 1);

        _office.Leave();

        Assert.Equal(["first", "second", "finally"], _writes);
    }

    [Fact]
    public void Time_of_a_peer_has_its_offset_and_ends_with_it()
    {
        _shop.ClockOffset = -Minute;
        Assert.Equal(_world.Time.GetUtcNow() - Minute, _shop.Time.GetUtcNow());
        using ITimer timer = _shop.Time.CreateTimer(_ => _writes.Add("tick"), null, Minute, Minute);
        _world.Advance(Minute);

        _shop.Crash();
        _world.Advance(Minute * 5);

        Assert.Equal(["tick"], _writes);
        Assert.Throws<InvalidOperationException>(() => { _ = _shop.Begin(WriteTwiceAsync); });
    }

    [Fact]
    public void Cancellable_calls_before_the_admission_stay_on_the_thread_of_the_world()
    {
        using CancellationTokenSource source = new();
        CancellationToken stop = source.Token;
        IPeerPigeonMesh mesh = Invite("newcomer").Mesh;
        Task[] calls = [];
        _world.AllowException<MeshException>();

        _ = _world.Begin(() => Task.WhenAll(calls =
        [
            mesh.Storage.GetAsync("prices", null, stop),
            mesh.Storage.Counter("sales").GetAsync(stop),
            mesh.Dht.GetAsync("key", null, stop),
            mesh.PublishAsync("prices", 1, stop),
            mesh.AskAsync<int>(To.Name("office"), "sales", 1, stop),
            mesh.EnqueueAsync(To.Name("office"), "sales", 1, Minute, null, stop),
            mesh.SendMessageAsync("hello", null, stop),
            mesh.SendStreamAsync(_office.Id, new MemoryStream([1]), new StreamOptions(), null, stop),
            mesh.Roster.WaitUntilAdmittedAsync(stop),
        ]));

        // A continuation on another thread makes this throw.
        _world.WaitUntil(() => Array.TrueForAll(calls, call => call.IsCompleted));
        Assert.All(calls.Where(call => call.IsFaulted), call => Assert.IsType<MeshException>(call.Exception!.InnerException));
        Assert.True(calls[0].IsCompletedSuccessfully);
    }

    private TestPeer Invite(string name)
    {
        string invitation = _world.Run(() => _office.Mesh.Roster.InviteAsync(name, ["shop"]));
        return _world.AddPeer(mesh => (mesh.Invitation, mesh.StatePath) = (invitation, "state"));
    }

    private async Task<bool> WriteTwiceAsync()
    {
        try
        {
            _writes.Add("first");
            await Task.Delay(TimeSpan.FromSeconds(1), _world.Time);
            _writes.Add("second");
            return true;
        }
        finally
        {
            _writes.Add("finally");
        }
    }
}
