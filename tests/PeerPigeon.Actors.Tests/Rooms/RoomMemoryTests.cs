using PeerPigeon.Actors.Common;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>The budget that the rooms of a process share, with a simulated heap.</summary>
public sealed class RoomMemoryTests : MessagingSpec
{
    // Memory is short from 5 MiB, and rooms stop growing below 5.5 MiB. The application leaves them 1 MiB before that begins.
    private const long MiB = 1 << 20, HeapBytes = 8 * MiB, ApplicationBytes = 4 * MiB;

    private static readonly StoreOptions Shared = new() { Space = DocumentSpace.Shared };
    private static readonly string Value = new('x', 15_000);

    private readonly TestService _service;
    private readonly SimulatedHeap _heap;

    public RoomMemoryTests()
    {
        _heap = new(World.Time);
        _service = World.AddService();
        _service.Process.SharedMemory = new(_heap, World.Time);
    }

    [Fact]
    public void Largest_room_is_refused_and_named_while_a_smaller_one_keeps_working()
    {
        IPeerPigeonMesh large = Open("large").Mesh;
        IPeerPigeonMesh small = Open("small").Mesh;

        (int stored, MeshException refusal) = Fill(number => large.Storage.StoreAsync($"item-{number}", Value, Shared));
        Store(small, count: 10);

        Assert.InRange(stored * Value.Length, 0.8 * MiB, 1.1 * MiB);
        Assert.Contains("its largest room is 'large'", refusal.Message, StringComparison.Ordinal);
        MeshStatus.Problem problem = Assert.Single(large.GetProblems());
        Assert.Equal(MeshStatus.Problem.Memory, problem.Code);
        Assert.StartsWith("the room 'large' holds", problem.Detail, StringComparison.Ordinal);
        Assert.Empty(small.GetProblems());
        Assert.Equal(stored, CountDocuments(large));
    }

    [Fact]
    public void Native_memory_of_a_state_directory_counts_until_its_room_closes()
    {
        IPeerPigeonMesh room = Open("acme").Mesh;
        MeshHandle withFiles = Open("globex", hasState: true);
        (int stored, _) = Fill(number => room.Storage.StoreAsync($"item-{number}", Value, Shared));

        World.Run(() => withFiles.DisposeAsync().AsTask());
        (int more, _) = Fill(number => room.Storage.StoreAsync($"more-{number}", Value, Shared));

        Assert.True(stored > 0);
        Assert.InRange(more * Value.Length, 0.8 * ProcessMemory.FileBytesPerRoom, 1.2 * ProcessMemory.FileBytesPerRoom);
    }

    [Fact]
    public void Deletions_work_in_an_exhausted_heap_and_make_room()
    {
        IPeerPigeonMesh room = Open("acme").Mesh;
        Store(room, count: 60);
        World.Run(() => room.Dht.PutAsync("record", Value));
        _heap.Application = HeapBytes;
        Pass(1);
        Fails(MeshErrors.StoreFull, () => World.Run(() => room.Storage.StoreAsync("new", Value, Shared)));

        World.Run(() => room.Dht.DeleteAsync("record"));
        foreach (int number in Enumerable.Range(0, 60))
            Assert.True(World.Run(() => room.Storage.DeleteAsync($"item-{number}")));

        World.Run(() => room.Storage.StoreAsync("new", Value, Shared));
        Pass(121);
        Assert.Empty(room.GetProblems());
    }

    [Fact]
    public void Records_are_refused_until_another_room_closes()
    {
        MeshHandle first = Open("first");
        IPeerPigeonMesh second = Open("second").Mesh;
        Store(first.Mesh, count: 30);

        (int stored, MeshException refusal) = Fill(number => second.Dht.PutAsync($"key-{number}", Value));
        World.Run(() => first.DisposeAsync().AsTask());

        Assert.Contains("the room 'second' holds", refusal.Message, StringComparison.Ordinal);
        World.Run(() => second.Dht.PutAsync($"key-{stored}", Value));
    }

    [Fact]
    public void Backlog_of_durable_messages_is_refused_and_survives_a_restart_in_an_exhausted_heap()
    {
        MeshHandle room = Open("acme", hasState: true);
        World.Run(() => room.Mesh.Storage.StoreAsync("settings", 7, Shared));
        (int enqueued, _) = Fill(number => room.Mesh.EnqueueAsync(To.Any, "job", number, TimeSpan.FromHours(1)));
        World.Run(() => room.DisposeAsync().AsTask());
        _heap.Application = HeapBytes;

        MeshHandle reopened = Open("acme", hasState: true);
        HashSet<int> handled = [];
        reopened.AddHandler("job", (TopicMessage<int> job) => handled.Add(job.Value));

        Assert.Equal(7, World.Run(() => reopened.Mesh.Storage.GetAsync<int>("settings")));
        World.WaitUntil(() => handled.Count == enqueued, TimeSpan.FromMinutes(5));
    }

    [Fact]
    public void Incoming_backlog_stays_with_its_sender_until_it_is_handled()
    {
        const int Messages = 400;
        _heap.Application = HeapBytes;
        MeshHandle room = Open("acme", hasState: true);
        Open("globex");      // halves the guaranteed share
        TestPeer till = Add("till", options => (options.NetworkName, options.StatePath) = ("acme", "till"));
        Pass(10);
        foreach (int number in Enumerable.Range(0, Messages))
            World.Run(() => till.Mesh.EnqueueAsync(room.Mesh.PeerId, "job", number, TimeSpan.FromDays(1)));
        Pass(10);
        Assert.Contains(room.Mesh.GetProblems(), problem => problem.Code == MeshStatus.Problem.Memory);

        List<int> handled = [];
        room.AddHandler("job", (TopicMessage<int> job) => handled.Add(job.Value));

        World.WaitUntil(() => handled.Count == Messages, TimeSpan.FromHours(1));
        Assert.Equal(Enumerable.Range(0, Messages), handled);
    }

    [Fact]
    public void Replica_admits_that_it_lacks_documents_stays_quiet_and_catches_up_when_memory_is_free()
    {
        const int Documents = 120;
        TestPeer till = Add("till", options => options.NetworkName = "acme");
        Store(till.Mesh, Documents);
        IPeerPigeonMesh replica = Open("acme").Mesh;
        Pass(300);

        Assert.InRange(CountDocuments(replica), 50, 80);
        Assert.NotEqual(CatchUpState.Compared, replica.Storage.CatchUp);
        Assert.True(World.Run(() => replica.Storage.GetUsageAsync()).Buckets.Single().IsIncomplete);
        Assert.InRange(till.Mesh.Storage.PendingCount, Documents - CountDocuments(replica), Documents);
        Fails(MeshErrors.Busy, () => World.Run(() => replica.Storage.GetAsync("unknown")));

        long received = BytesReceived(replica);
        Pass(600);
        Assert.InRange(BytesReceived(replica) - received, 0, 2 * Value.Length);
        Assert.Equal(MeshStatus.Problem.Memory, Assert.Single(replica.GetProblems()).Code);

        _heap.Application = 0;
        Pass(200);
        Assert.Equal((Documents, CatchUpState.Compared), (CountDocuments(replica), replica.Storage.CatchUp));
        Assert.Null(World.Run(() => replica.Storage.GetAsync("unknown")));
        Assert.Empty(replica.GetProblems());
    }

    [Fact]
    public void Replica_that_lacks_documents_makes_and_receives_deletions()
    {
        TestPeer till = Add("till", options => options.NetworkName = "acme");
        Store(till.Mesh, count: 120);
        IMeshStorage replica = Open("acme").Mesh.Storage;
        Pass(60);
        _heap.Application = HeapBytes;
        string[] held = [.. World.Run(() => replica.ListAsync()).Documents.Select(document => document.Name)];

        Assert.True(World.Run(() => replica.DeleteAsync(held[0])));
        Assert.True(World.Run(() => till.Mesh.Storage.DeleteAsync(held[1])));
        Pass(60);

        Assert.Null(World.Run(() => till.Mesh.Storage.GetAsync(held[0])));
        Assert.Equal(held[2..], World.Run(() => replica.ListAsync()).Documents.Select(document => document.Name));
    }

    [Theory, InlineData(ApplicationBytes, 6), InlineData(HeapBytes, 3)]
    public void Queue_of_a_handler_shrinks_while_the_heap_is_exhausted(long applicationBytes, int answered)
    {
        _heap.Application = applicationBytes;
        IPeerPigeonMesh room = Open("acme").Mesh;
        room.Handle<string, int>("job", async (_, cancel) =>
        {
            await Delay(1, cancel);
            return 0;
        }, new ReceiveOptions { MaxConcurrency = 1 });
        string large = new('x', 900_000);

        Task[] calls = [.. Enumerable.Range(0, 6).Select(_ => World.Runtime.Begin(() => room.AskAsync<int>(room.PeerId, "job", large)))];
        Pass(10);

        Assert.Equal([.. Enumerable.Repeat("ok", answered), .. Enumerable.Repeat(MeshErrors.Busy, 6 - answered)], calls.Select(OutcomeOf));
    }

    private static long BytesReceived(IPeerPigeonMesh mesh) => mesh.GetStatus().Traffic.Own.Received + mesh.GetStatus().Traffic.Upkeep.Received;

    private MeshHandle Open(string name, bool hasState = false) =>
        World.Run(() => _service.Registry.OpenAsync(name, new MeshOptions { AllowGlobalFallback = false, StatePath = hasState ? name : null }));

    private int CountDocuments(IPeerPigeonMesh mesh) =>
        World.Run(() => mesh.Storage.ListAsync(new DocumentQuery { Limit = 1000 })).Documents.Length;

    private void Store(IPeerPigeonMesh mesh, int count)
    {
        foreach (int number in Enumerable.Range(0, count))
            World.Run(() => mesh.Storage.StoreAsync($"item-{number}", Value, Shared));
    }

    private (int Written, MeshException Refusal) Fill(Func<int, Task> write)
    {
        var written = 0;
        MeshException refusal = Fails(MeshErrors.StoreFull, () =>
        {
            for (; written < 2000; written++)
                World.Run(() => write(written));
        });
        return (written, refusal);
    }

    private sealed class SimulatedHeap(TimeProvider time) : LiveHeap(HeapBytes, time)
    {
        public long Application { get; set; } = ApplicationBytes;

        public override long Estimate(long stored, long harmless) => Application + stored;
    }
}
