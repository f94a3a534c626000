using Akka.Actor;
using PeerPigeon.Cli.Hub;
using PeerPigeon.Cli.Output;
using PeerPigeon.Hub;

namespace PeerPigeon.Cli.Tests.Output;

public sealed class HubWatcherTests
{
    [Fact]
    public async Task Events_from_before_the_view_exists_are_reported_in_order()
    {
        using Screen screen = new();
        await using LineWriter output = new(screen);
        await using HubServer server = await HubServer.StartAsync(new() { Urls = ["http://127.0.0.1:0"] });
        IActorRef watcher = HubVerb.StartWatcher(server.System);

        Publish("first");
        Publish("second");
        watcher.Tell(new HubJsonView(server.Urls, server.Gate, output, TimeProvider.System));
        Publish("third");

        await screen.EventAsync("process", line => (string?)line["address"] == "third");
        Assert.Equal(["first", "second", "third"], screen.Lines.Select(line => (string?)Screen.Parse(line)["address"]));

        void Publish(string address) =>
            server.System.EventStream.Publish(new HubProcessChanged(DateTimeOffset.UnixEpoch, address, HubProcessState.Reachable));
    }
}
