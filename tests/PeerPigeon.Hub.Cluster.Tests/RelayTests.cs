namespace PeerPigeon.Hub.Cluster.Tests;

/// <summary>The relay of a hub of several processes.</summary>
public sealed class RelayTests
{
    private static readonly UInt128 Left = 10, Right = 11;

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_channel_joins_clients_of_two_processes_and_follows_an_end_that_moves()
    {
        await using RealNode first = await RealNode.StartAsync();
        await using RealNode second = await RealNode.StartAsync(first);
        await Task.WhenAll(first.AskOrderAsync(7), second.AskOrderAsync(7));
        using RelayPeer left = await RelayPeer.JoinAsync(first.Url, "gaming", Left);
        using RelayPeer stranger = await RelayPeer.JoinAsync(second.Url, "work", Right);
        using RelayPeer right = await RelayPeer.JoinAsync(second.Url, "gaming", Right);
        await ReachesAsync(left, Right, right, mark: 1);
        await ReachesAsync(right, Left, left, mark: 2);

        // Several windows, so acknowledgements have to come back.
        for (var i = 0; i < 4 * RelayWindow.Bytes / 16_000; i++)
        {
            await left.SendAsync(RelayPeer.Data(Right, mark: 3, bytes: 16_000));
            await ReceiveAsync(right, mark: 3);
        }

        using RelayPeer nearer = await RelayPeer.JoinAsync(first.Url, "gaming", Right);
        await ReachesAsync(left, Right, nearer, mark: 4);
        // If the second process learned of that bind after the next one, it would evict the newer end.
        await TestServers.UntilAsync(() => !second.Gate.Relay!.IsBound(new(Protocol.NetworkName.Parse("gaming"), Right)));
        using RelayPeer farther = await RelayPeer.JoinAsync(second.Url, "gaming", Right);
        await ReachesAsync(left, Right, farther, mark: 5);
        Assert.Empty(await stranger.DrainAsync());
    }

    [Fact]
    public void A_full_window_lets_one_probe_through_per_interval_and_its_acknowledgement_opens_it()
    {
        RelayWindow window = new();
        var sent = 0;
        while (window.TrySend(1024, TimeSpan.Zero, out _))
            sent += 1024;
        Assert.Equal(RelayWindow.Bytes, sent);

        var later = TimeSpan.FromSeconds(1);
        Assert.True(window.TrySend(1024, later, out long position));
        Assert.False(window.TrySend(1024, later, out _));
        window.OnAck(position);

        Assert.True(window.TrySend(1024, later, out _));
    }

    // The processes find each other's ends a moment after the bind, and frames are dropped until then. ICE repeats its checks in the same way.
    private static async Task ReachesAsync(RelayPeer sender, UInt128 to, RelayPeer receiver, byte mark)
    {
        Task received = ReceiveAsync(receiver, mark);
        while (!received.IsCompleted)
        {
            await sender.SendAsync(RelayPeer.Data(to, mark));
            await Task.WhenAny(received, Task.Delay(50));
        }

        await received;
    }

    private static async Task ReceiveAsync(RelayPeer receiver, byte mark)
    {
        byte[] frame;
        do
            frame = await receiver.ReceiveAsync();
        while (frame[^1] != mark);
    }
}
