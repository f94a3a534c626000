using System.Runtime.InteropServices;

namespace PeerPigeon.Processes.Tests;

[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public class StoreWatchTests
{
    [UnixTheory("signals")]
    [InlineData(PosixSignal.SIGINT, 130)]
    [InlineData(PosixSignal.SIGTERM, 143)]
    public async Task Watching_ends_with_a_signal(PosixSignal signal, int code)
    {
        await using TwoPeers peers = await TwoPeers.StartOwnersAsync();
        await using PigeonProcess watch = await PigeonProcess.ReadyAsync("store", "watch", "--node", peers.Host.Url);
        await peers.First.Storage.StoreAsync("doc", 1);
        await watch.EventAsync("document-changed");

        watch.Signal(signal);

        Assert.Equal(code, await watch.ExitAsync(TestTimeouts.End));
        Assert.Empty(watch.Errors);
    }
}
