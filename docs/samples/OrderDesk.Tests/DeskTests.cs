using PeerPigeon.TestKit;

namespace OrderDesk;

public sealed class DeskTests : IDisposable
{
    private readonly TestWorld _world = new(seed: 7);
    private readonly List<string> _cooked = [], _overheard = [];
    private readonly TestPeer _waiter, _kitchen;
    private readonly Desk _desk;

    public DeskTests()
    {
        _waiter = _world.AddPeer("restaurant");
        _kitchen = _world.AddPeer("restaurant");
        TestPeer stranger = _world.AddPeer("global");
        _desk = new(_waiter.Mesh);
        Hear(_kitchen, _cooked);
        Hear(stranger, _overheard);
        _world.WaitUntil(() => _waiter.Mesh.GetStatus().ConnectedCount > 0);
    }

    public void Dispose() => _world.Dispose();

    [Fact]
    public void An_order_reaches_the_kitchen()
    {
        _world.Run(() => _desk.OrderAsync("soup"));
        _world.WaitUntil(() => _cooked.Count > 0);

        Assert.Equal(["soup"], _cooked);
    }

    [Fact]
    public void Order_placed_during_a_fallback_is_delivered_later_and_never_reaches_global()
    {
        _kitchen.Crash();
        _world.WaitUntil(() => _waiter.Mesh.IsUsingGlobalFallback);
        _world.Run(() => _desk.OrderAsync("fish"));
        _world.Advance(TimeSpan.FromMinutes(10));

        Assert.Equal(1, _desk.Waiting);

        _kitchen.Start();
        Hear(_kitchen, _cooked);   // a process that starts again has a new mesh
        _world.WaitUntil(() => _cooked.Count > 0);

        Assert.Equal(["fish"], _cooked);
        Assert.Empty(_overheard);
    }

    private static void Hear(TestPeer peer, List<string> heard) => peer.Mesh.MessageReceived += (_, message) => heard.Add(message.Content.ToString());
}
