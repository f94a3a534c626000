using System.Diagnostics;
using Akka.Actor;
using PeerPigeon.Actors;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Hocon;
using PeerPigeon.Hub;

namespace PeerPigeon.Benchmarks;

/// <summary>Opens rooms one after the other. A child process runs the hub, and a player for each room, who asks it once over WebRTC.</summary>
internal static class RoomsBenchmark
{
    public const string PlayersOption = "--room-players";

    // One opening is too short to time, so each figure is the median of this many around it.
    private const int Window = 19;
    private const string Settings = """akka.loglevel = ERROR, peerpigeon { webrtc.bind = "127.0.0.1", hub.nat-traversal = on }""";

    private static readonly Unit Threads = new("threads", MoreIsBetter: false, value => value);

    public static async Task RunAsync(BenchmarkRun run)
    {
        await using ChildProcess players = new(OwnProgram.With(typeof(Server).Assembly.Location, [PlayersOption]));
        Uri hub = new(await players.ReadLineAsync() ?? throw new BenchmarkFailedException("the hub did not start"));
        var system = ActorSystem.Create("rooms", HoconConfig.Parse(Settings));
        var registry = MeshRegistry.For(system);

        // Otherwise compilation would make the first rooms the slowest.
        await OpenAsync("warm", run.Size(150, 1));
        await Task.WhenAll(registry.Rooms.Select(room => room.DisposeAsync().AsTask()));
        await Task.Delay(TimeSpan.FromSeconds(run.Size(15, 0)));      // the scheduler drops their cancelled timers

        int count = run.Size(1000, Window);
        long before = GC.GetTotalMemory(forceFullCollection: true);
        double[] times = await OpenAsync("room", count);
        long heap = GC.GetTotalMemory(forceFullCollection: true) - before;
        using var process = Process.GetCurrentProcess();
        int threads = process.Threads.Count;
        int occupied = registry.Rooms.Count(room => room.Mesh.GetPeers().Count == 1);
        await system.Terminate();
        if (occupied != count)
            throw new BenchmarkFailedException($"only {occupied} of {count} rooms have their player");

        run.Show(new Figure($"process with {count} occupied rooms", Threads, Spread.Of(threads)));
        run.Show(new Figure("heap of each room", Unit.Bytes, Spread.Of(heap / count)));
        Figure tenth = run.Show(new Figure("opening the tenth room", Unit.Microseconds, Spread.Of(times[..Window])));
        run.Show(new Figure("opening the last room", Unit.Microseconds, Spread.Of(times[^Window..])), tenth);

        async Task<double[]> OpenAsync(string prefix, int rooms)
        {
            double[] micros = new double[rooms];
            for (var i = 0; i < rooms; i++)
            {
                string name = $"{prefix}-{i}";
                long start = Stopwatch.GetTimestamp();
                MeshHandle opened = await registry.OpenAsync(
                    name, OptionsOf(hub, name), room => room.AddHandler("where", (TopicMessage<int> _) => name));
                micros[i] = Stopwatch.GetElapsedTime(start).TotalMicroseconds;

                TaskCompletionSource joined = new(TaskCreationOptions.RunContinuationsAsynchronously);
                opened.Mesh.PeerConnected += (_, _) => joined.TrySetResult();
                players.WriteLine(name);
                await joined.Task.WaitAsync(TimeSpan.FromMinutes(1));
            }

            players.WriteLine("");
            if (await players.ReadLineAsync() != $"{rooms}")
                throw new BenchmarkFailedException("not every player got its own room's answer");

            return micros;
        }
    }

    /// <summary>Prints the hub's URL. It then joins the room of each input line, and prints the number of right answers at an empty one.</summary>
    public static async Task RunPlayersAsync()
    {
        await using HubServer hub = await HubServer.StartAsync(
            new HubServerOptions { Urls = ["http://127.0.0.1:0"], Config = HoconConfig.Parse(Settings) });
        var system = ActorSystem.Create("players", HoconConfig.Parse(Settings));
        await Console.Out.WriteLineAsync(hub.Urls[0]);
        List<Task<bool>> answers = [];
        while (await Console.In.ReadLineAsync() is { } room)
        {
            if (room.Length > 0)
            {
                answers.Add(PlayAsync(room));
                continue;
            }

            await Console.Out.WriteLineAsync($"{(await Task.WhenAll(answers)).Count(isRight => isRight)}");
            answers.Clear();
        }

        await system.Terminate();

        async Task<bool> PlayAsync(string room)
        {
            MeshHandle player = await PeerPigeonMesh.OpenAsync(OptionsOf(new Uri(hub.Urls[0]), room), system);
            return await player.Mesh.AskAsync<string>(To.Any, "where", 0) == room;
        }
    }

    private static MeshOptions OptionsOf(Uri hub, string room) => new() { SignalingUrl = hub, NetworkName = room, AllowGlobalFallback = false };
}
