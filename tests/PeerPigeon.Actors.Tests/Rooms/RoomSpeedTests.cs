using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

/// <summary>Opening and closing wait for no timer. Virtual time passes only in timers and on the lines, which here are as fast as a LAN.</summary>
public sealed class RoomSpeedTests : MessagingSpec
{
    private static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(1);

    private string? _key;

    public RoomSpeedTests()
    {
        World.Links.Options = World.Links.Options with { MinLatency = Latency, MaxLatency = Latency };
        World.Hub.Connections.Options = World.Hub.Connections.Options with { MinLatency = Latency, MaxLatency = Latency };
    }

    [Theory]
    [InlineData(1, false, NodeType.Member), InlineData(3, true, NodeType.Member), InlineData(12, false, NodeType.Member)]
    [InlineData(3, true, NodeType.Leaf)]
    public void First_reply_follows_the_first_link_closely(int occupants, bool isPrivate, NodeType type)
    {
        _key = isPrivate ? NetworkKey.Create().ToText() : null;
        OpenWithHandler();
        for (var i = 1; i < occupants; i++)
            Open();
        Pass(30);

        MeshHandle newcomer = Open(type);
        Task<int> reply = World.Runtime.Begin(() => newcomer.Mesh.AskAsync<int>(To.Any, "echo", 7));
        World.WaitUntil(() => newcomer.Mesh.GetPeers().Count > 0);
        double afterLink = SecondsOf(() => World.WaitUntil(() => reply.IsCompleted));

        Assert.Equal(7, World.Run(() => reply));
        Assert.InRange(afterLink, 0, 25 * Latency.TotalSeconds);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Room_closes_at_once_just_after_its_last_caller(bool hasDocument)
    {
        MeshHandle room = OpenWithHandler();
        MeshHandle caller = Open();
        World.Run(() => caller.Mesh.AskAsync<int>(To.Any, "echo", 7));
        if (hasDocument)
            World.Run(() => room.Mesh.Storage.StoreAsync("score", 7, new StoreOptions { Space = DocumentSpace.Shared }));
        Pass(5);

        double seconds = SecondsOf(() => Close(caller)) + SecondsOf(() => Close(room));

        Assert.InRange(seconds, 0, 10 * Latency.TotalSeconds);
    }

    [Fact]
    public void Closing_room_still_waits_for_a_caller_that_is_only_silent()
    {
        MeshHandle room = OpenWithHandler();
        TestPeer caller = Add("caller");
        World.Run(() => caller.Mesh.AskAsync<int>(To.Any, "echo", 7));
        Pass(5);

        using IDisposable pause = caller.Pause();
        double seconds = SecondsOf(() => Close(room));

        Assert.InRange(seconds, 2, 10);
    }

    [Fact]
    public void Room_without_other_members_has_caught_up_when_the_hub_says_so()
    {
        MeshHandle room = Open();

        double seconds = SecondsOf(() => World.WaitUntil(() => room.Mesh.Storage.CatchUp == CatchUpState.Alone));

        Assert.InRange(seconds, 0, 10 * Latency.TotalSeconds);
    }

    private MeshHandle OpenWithHandler() => Open(setUp: room => room.AddHandler("echo", (TopicMessage<int> message) => message.Value));

    private MeshHandle Open(NodeType type = NodeType.Member, Action<MeshHandle>? setUp = null)
    {
        MeshRegistry registry = World.AddService().Registry;
        MeshOptions options = new() { NetworkName = "fleet", NodeType = type, AllowGlobalFallback = false };
        options.SetSecrets(_key);
        return World.Run(() => registry.OpenAsync("room", options, room => setUp?.Invoke(room)));
    }

    private void Close(MeshHandle room) => World.Run(() => room.DisposeAsync().AsTask());
}
