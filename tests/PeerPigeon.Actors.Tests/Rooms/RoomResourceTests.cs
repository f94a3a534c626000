using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Akka.Actor;
using Xunit.Abstractions;

namespace PeerPigeon.Actors.Tests;

/// <summary>These tests measure the whole process, so they run alone.</summary>
[CollectionDefinition(nameof(RoomResourceTests), DisableParallelization = true), Collection(nameof(RoomResourceTests))]
[Trait("Category", "Long")]
public sealed class RoomResourceTests(ITestOutputHelper output)
{
    private const string Proc = "/proc/self/fd";

    // Pools and bounded caches grow a little. A room takes about 400 kB, and the shared WebRTC and disk threads are at most 16.
    private const long HeapSlack = 8 << 20;
    private const int ThreadSlack = 16, SocketSlack = 4;

    private readonly ConcurrentQueue<WeakReference> _meshes = [];
    private int _opened;

    [LinuxFact(Proc)]
    public async Task Thousand_rooms_open_and_close_without_a_leak_or_a_dead_letter()
    {
        await using RoomService service = await RoomService.StartAsync();
        ConcurrentQueue<string> deadLetters = service.RecordDeadLetters();
        Usage before = await WarmUpAsync(service);

        await CycleAsync(service, 1000, room => room.DisposeAsync());

        Assert.Empty(await FindLeaksAsync(service, before, HostedNetwork.HangGuard));
        Assert.True(deadLetters.IsEmpty, string.Join('\n', deadLetters));
    }

    [LinuxFact(Proc)]
    public async Task Planted_leak_is_found_in_every_resource()
    {
        await using RoomService service = await RoomService.StartAsync();
        Usage before = await WarmUpAsync(service);
        TaskCompletionSource end = new();

        await CycleAsync(service, 100, _ =>
        {
            new Thread(end.Task.Wait) { IsBackground = true }.Start();
            return ValueTask.CompletedTask;
        });
        string[] leaks = await FindLeaksAsync(service, before, TimeSpan.FromSeconds(10));
        end.SetResult();

        Assert.Equal(["heap", "threads", "sockets", "actors", "meshes", "metrics"], leaks);
    }

    // With own-machine, the hub limits loopback like any other address. The players come from the same one.
    [LinuxFact(Proc)]
    public async Task Default_limits_carry_200_relayed_rooms_on_a_few_threads()
    {
        await using RoomService service = await RoomService.StartAsync(
            "peerpigeon { links = [webrtc], webrtc.relay = always }", "limits.own-machine = on");
        Usage before = await WarmUpAsync(service);

        MeshHandle[] rooms = await Task.WhenAll(Enumerable.Range(0, 200).Select(number => service.OpenAsync($"r{number}", state: $"{number}")));
        await Parallel.ForEachAsync(rooms, Concurrently, async (room, _) => await service.JoinAsync(room.Name));

        Assert.All(rooms, room => Assert.Equal(MeshPeer.RelayPath, Assert.Single(room.Mesh.GetPeers()).Path));
        Assert.InRange(Measure(service).Threads, 0, before.Threads + ThreadSlack);
    }

    [Theory]
    [InlineData("limits.connections-per-address = 1", "connections-per-address")]
    [InlineData("limits.connections = 1", "limits.connections")]
    [InlineData("limits.networks = 2", "limits.networks")]
    [InlineData("relay.connections-per-address = 1", "relay.connections-per-address")]
    public async Task Room_beyond_a_limit_of_the_hub_logs_the_setting(string limit, string setting)
    {
        await using RoomService service = await RoomService.StartAsync(
            "peerpigeon { links = [webrtc], webrtc { relay = always, handshake-timeout = 3 s } }", $"limits.own-machine = on, {limit}");
        ConcurrentQueue<string> log = service.RecordLog();

        for (var number = 0; number < 6; number++)
            await service.Registry.OpenAsync($"r{number}", service.Options($"n{number / 2}"));

        bool NamesSetting(string line) => line.StartsWith("[r", StringComparison.Ordinal) && line.Contains(setting, StringComparison.Ordinal);
        await Task.WhenAny(HostedNetwork.UntilAsync(() => log.Any(NamesSetting)));
        Assert.True(log.Any(NamesSetting), string.Join('\n', log));
    }

    [Fact]
    public async Task Shared_counter_does_not_fall_when_rooms_close()
    {
        await using RoomService service = await RoomService.StartAsync();
        MeshHandle[] rooms = new MeshHandle[MeshMeters.MaxNetworks + 5];
        for (var i = 0; i < rooms.Length; i++)
            rooms[i] = await service.OpenAsync($"r{i}");
        await Task.WhenAll(rooms.Select(room => room.Mesh.Dht.PutAsync("key", 1)));
        long before = ReadOtherNetworks("peerpigeon.dht.commands");

        await Task.WhenAll(rooms[..^1].Select(room => room.DisposeAsync().AsTask()));

        Assert.InRange(before, 5, long.MaxValue);
        Assert.Equal(before, ReadOtherNetworks("peerpigeon.dht.commands"));
    }

    private static ParallelOptions Concurrently => new() { MaxDegreeOfParallelism = 100 };

    private static long ReadOtherNetworks(string counter)
    {
        long sum = 0;
        using MeterListener listener = new();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == counter)
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, value, tags, _) => sum += tags[0].Value is MeshMeters.OtherNetworks ? value : 0);
        listener.Start();
        listener.RecordObservableInstruments();
        return sum;
    }

    private static int CountActors(IActorRef actor) => 1 + (actor is ActorRefWithCell parent ? parent.Children.Sum(CountActors) : 0);

    private async Task<Usage> WarmUpAsync(RoomService service)
    {
        await CycleAsync(service, 100, room => room.DisposeAsync());
        // The scheduler drops cancelled timers only when it passes them.
        await Task.WhenAny(HostedNetwork.UntilAsync(() => Measure(service).Meshes == 0));
        return Measure(service);
    }

    // Every room stores a document, every fifth has a player, and every 25th has a state directory.
    private Task CycleAsync(RoomService service, int count, Func<MeshHandle, ValueTask> close) =>
        Parallel.ForAsync(0, count, Concurrently, async (number, cancel) =>
        {
            string name = $"r{Interlocked.Increment(ref _opened)}";
            MeshHandle room = await service.OpenAsync(name, state: number % 25 == 0 ? name : null);
            _meshes.Enqueue(new WeakReference(((PeerPigeonMesh)room.Mesh).View.Messaging));
            await using MeshHandle? player = number % 5 == 0 ? await service.JoinAsync(name) : null;
            await room.Mesh.Storage.StoreAsync("board", new string('x', 10_000), new StoreOptions { Space = DocumentSpace.Shared }, cancel);
            if (player is not null)
                await room.Mesh.PublishAsync("news", 1, cancel);
            await close(room);
        });

    private async Task<string[]> FindLeaksAsync(RoomService service, Usage before, TimeSpan settleTime)
    {
        long start = Stopwatch.GetTimestamp();
        Usage after = Measure(service);
        while (after.FindLeaks(before).Any() && Stopwatch.GetElapsedTime(start) < settleTime)
        {
            // No event reports that idle threads and cancelled timers are gone, so the test polls.
            await Task.Delay(500);
            after = Measure(service);
        }

        output.WriteLine($"before: {before}\nafter: {after}");
        return [.. after.FindLeaks(before)];
    }

    private Usage Measure(RoomService service) => new(
        Heap: ManagedHeap.LiveBytes(),
        Threads: Directory.GetDirectories("/proc/self/task").Length - ThreadPool.ThreadCount,
        Sockets: new DirectoryInfo(Proc).GetFileSystemInfos().Count(file => file.LinkTarget?.StartsWith("socket:", StringComparison.Ordinal) == true),
        Actors: CountActors(service.System.Provider.RootGuardian),
        Meshes: _meshes.Count(mesh => mesh.IsAlive),
        Metrics: MeshMeters.Count);

    private sealed record Usage(long Heap, int Threads, int Sockets, int Actors, int Meshes, int Metrics)
    {
        public IEnumerable<string> FindLeaks(Usage before) => new (string Resource, bool HasGrown)[]
        {
            ("heap", Heap > before.Heap + HeapSlack),
            ("threads", Threads > before.Threads + ThreadSlack),
            ("sockets", Sockets > before.Sockets + SocketSlack),
            ("actors", Actors > before.Actors),
            ("meshes", Meshes > 0),
            ("metrics", Metrics > before.Metrics),
        }.Where(one => one.HasGrown).Select(one => one.Resource);
    }
}
