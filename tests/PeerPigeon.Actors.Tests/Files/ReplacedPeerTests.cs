using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>One end of a stream goes away. Without a state directory, it restarts with a new id.</summary>
public sealed class ReplacedPeerTests : IDisposable
{
    private const int Rate = 20_000, Size = 200_000;

    // How long a simulated link takes to notice a crash.
    private const int LinkLossSeconds = 15;

    private readonly TestWorld _world = new(Seeds.Of(7), "peerpigeon.stream.links = 1");
    private readonly List<Task> _readers = [];

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData(NodeType.Member, "worker")]
    [InlineData(NodeType.Member, null)]
    [InlineData(NodeType.Leaf, "worker")]
    public void File_to_a_receiver_that_stops_without_state_fails_at_once(NodeType type, string? name)
    {
        (TestPeer sender, TestPeer receiver) = StartPair(type, name);
        Task sending = BeginFile(sender, receiver);

        receiver.Leave();

        AssertFails(sending, seconds: 1, "new id");
    }

    [Fact]
    public void Unconfirmed_file_at_a_receiver_that_stops_without_state_fails_at_once()
    {
        (TestPeer sender, TestPeer receiver) = StartPair(NodeType.Member, "worker");
        receiver.Mesh.StreamReceived += (_, file) => file.ConfirmsManually = true;
        Task sending = BeginFile(sender, receiver);
        _world.Run(() => _readers[0]);

        receiver.Leave();

        AssertFails(sending, seconds: 1, "new id");
    }

    [Theory, InlineData(NodeType.Member), InlineData(NodeType.Leaf)]
    public void File_to_a_crashed_receiver_fails_when_a_successor_has_its_name(NodeType type)
    {
        (TestPeer sender, TestPeer receiver) = StartPair(type, "worker");
        Task sending = BeginFile(sender, receiver);

        receiver.Crash();
        AddPeer("worker", type);

        AssertFails(sending, LinkLossSeconds + 3, "taken over its name");
    }

    [Theory, InlineData(NodeType.Member), InlineData(NodeType.Leaf)]
    public void File_from_a_crashed_sender_fails_when_a_successor_has_its_name(NodeType type)
    {
        _world.AllowException<MeshException>();
        (TestPeer sender, TestPeer receiver) = StartPair(type, "worker");
        _ = BeginFile(sender, receiver);

        sender.Crash();
        AddPeer("sender", type);

        AssertFails(_readers[0], LinkLossSeconds + 3, "taken over its name");
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Byte_stream_breaks_when_a_successor_has_the_name_of_its_crashed_end(bool isServer)
    {
        (TestPeer client, TestPeer server) = StartPair(NodeType.Member, "worker");
        Task? serving = null;
        server.Mesh.Accept("log", (stream, _, _) => serving = stream.CopyToAsync(Stream.Null, CancellationToken.None));
        _world.Advance(TimeSpan.FromSeconds(1));
        ServiceStream opened = _world.Run(() => client.Mesh.OpenAsync(To.Name("worker"), "log"));
        _world.WaitUntil(() => serving is not null);

        (isServer ? server : client).Crash();
        AddPeer(isServer ? "worker" : "sender", NodeType.Member);

        IOException error = Assert.Throws<IOException>(
            () => _world.Run(() => isServer ? opened.CopyToAsync(Stream.Null) : serving!, TimeSpan.FromSeconds(5)));
        Assert.Contains("taken over its name", error.InnerException?.Message, StringComparison.Ordinal);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void File_that_waits_for_a_link_fails_when_its_receiver_is_gone(bool isClean)
    {
        _world.AllowException<MeshException>();
        TestPeer rival = AddPeer("rival", NodeType.Leaf);
        (TestPeer sender, TestPeer receiver) = StartPair(NodeType.Leaf, "worker");
        _ = BeginFile(rival, receiver);
        Task waiting = Send(sender, receiver);
        _world.Advance(TimeSpan.FromSeconds(3));
        Assert.Single(_readers);

        if (isClean)
            receiver.Leave();
        else
            receiver.Crash();
        AddPeer(isClean ? "other" : "worker", NodeType.Leaf);

        AssertFails(waiting, seconds: 60, "no link to member");
    }

    [Theory, InlineData(true), InlineData(false)]
    public void File_to_a_receiver_that_restarts_with_its_id_completes(bool isClean)
    {
        (TestPeer sender, TestPeer receiver) = StartPair(NodeType.Member, "worker", statePath: "state");
        Task sending = BeginFile(sender, receiver);

        if (isClean)
            receiver.Leave();
        else
            receiver.Crash();
        _world.Advance(TimeSpan.FromMinutes(1));
        receiver.Start();

        _world.Run(() => sending);
    }

    [Fact]
    public void File_to_a_receiver_without_state_that_disconnects_and_connects_completes()
    {
        (TestPeer sender, TestPeer receiver) = StartPair(NodeType.Member, "worker");
        Task sending = BeginFile(sender, receiver);

        _world.Run(() => receiver.Mesh.DisconnectAsync());
        _world.Advance(TimeSpan.FromMinutes(1));
        _world.Run(() => receiver.Mesh.ConnectAsync());

        _world.Run(() => sending);
    }

    [Fact]
    public void File_to_a_receiver_without_state_survives_an_outage_beside_an_older_namesake()
    {
        AddPeer("worker", NodeType.Member);
        (TestPeer sender, TestPeer receiver) = StartPair(NodeType.Member, "worker");
        Task sending = BeginFile(sender, receiver);

        using (_world.Disconnect(receiver))
            _world.Advance(TimeSpan.FromSeconds(90));

        _world.Run(() => sending);
    }

    private void AssertFails(Task stream, int seconds, string reason)
    {
        MeshException error = Assert.Throws<MeshException>(() => _world.Run(() => stream, TimeSpan.FromSeconds(seconds)));
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
    }

    // Two members are neighbours, and two leaves need a link on demand.
    private (TestPeer Sender, TestPeer Receiver) StartPair(NodeType type, string? name, string? statePath = null)
    {
        AddPeer("server", NodeType.Server);
        (TestPeer, TestPeer) pair = (AddPeer("sender", type), AddPeer(name, type, statePath));
        _world.Advance(TimeSpan.FromSeconds(30));
        return pair;
    }

    private TestPeer AddPeer(string? name, NodeType type, string? statePath = null)
    {
        TestPeer peer = _world.AddPeer(mesh =>
        {
            mesh.NetworkName = "team";
            mesh.AllowGlobalFallback = false;
            mesh.Name = name;
            mesh.NodeType = type;
            mesh.StatePath = statePath;
        });
        return peer.OnStart(started => started.Mesh.StreamReceived += (_, file) => _readers.Add(file.CopyToAsync(Stream.Null)));
    }

    private Task BeginFile(TestPeer sender, TestPeer receiver)
    {
        _world.Links.LimitBandwidth(sender.Id, Rate, Rate);
        Task sending = Send(sender, receiver);
        _world.WaitUntil(() => _readers.Count > 0);
        _world.Advance(TimeSpan.FromSeconds(1));
        return sending;
    }

    private Task Send(TestPeer sender, TestPeer receiver) => _world.Runtime.Begin(async () =>
    {
        using MemoryStream content = new(new byte[Size]);
        await sender.Mesh.SendStreamAsync(receiver.Id, content);
    });
}
