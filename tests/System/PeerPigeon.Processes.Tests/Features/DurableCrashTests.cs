using Newtonsoft.Json.Linq;

namespace PeerPigeon.Processes.Tests;

/// <summary>A short form of <c>tests/Release/mixed-versions/crashes.py</c>.</summary>
[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class DurableCrashTests : IAsyncLifetime
{
    private const int Messages = 10;

    private readonly DirectoryInfo _state = Directory.CreateTempSubdirectory("pigeon-crashes");
    private readonly List<PigeonProcess> _processes = [];

    public async Task InitializeAsync() => _processes.Add(await PigeonProcess.ReadyAsync("hub", "--listen", "http://127.0.0.1:0"));

    public async Task DisposeAsync()
    {
        foreach (PigeonProcess process in _processes)
            await process.DisposeAsync();
        _state.Delete(recursive: true);
    }

    [Fact]
    public async Task Messages_survive_the_kill_of_addressee_sender_and_custodian()
    {
        PigeonProcess sender = await JoinAsync("sender"), custodian = await JoinAsync("custodian"), addressee = await JoinAsync("addressee");
        await sender.EventAsync("member-joined", line => (string?)line["name"] == "addressee", TestTimeouts.Mesh);
        await addressee.CommandAsync("serve", ("topic", "orders"));
        await EnqueueAsync(sender, 0);
        await addressee.EventAsync("request", within: TestTimeouts.Mesh);
        await KillAsync(addressee);

        for (var number = 1; number < Messages; number++)
            await EnqueueAsync(sender, number);
        await Polling.UntilAsync(
            async () => (await sender.CommandAsync("queue"))["result"]!["messages"]!.All(message => (int)message["copies"]! > 0) ? sender : null,
            TestTimeouts.Mesh, "copies at the custodian");
        await KillAsync(sender);
        await KillAsync(custodian);

        await JoinAsync("custodian");
        addressee = await JoinAsync("addressee");
        await addressee.CommandAsync("subscribe", ("topic", "orders"), ("acceptDurable", true));
        await addressee.EventAsync("message", line => (int)line["content"]! == Messages - 1, TestTimeouts.Mesh);
        Assert.Equal(
            Enumerable.Range(0, Messages), addressee.Events.Where(line => (string?)line["event"] == "message").Select(line => (int)line["content"]!));
    }

    private static async Task EnqueueAsync(PigeonProcess sender, int number)
    {
        JObject reply = await sender.CommandAsync(
            "enqueue", ("to", "addressee"), ("topic", "orders"), ("content", number), ("expiresInSeconds", 3600));
        Assert.True((bool)reply["ok"]!, reply.ToString());
    }

    private static Task<int> KillAsync(PigeonProcess process)
    {
        process.ForceKill();
        return process.ExitAsync(TestTimeouts.Stop);
    }

    private async Task<PigeonProcess> JoinAsync(string name)
    {
        _processes.Add(await PigeonProcess.ReadyAsync(
            "join", (string)_processes[0].Events[0]["listen"]![0]!, "--network", "fleet", "--no-fallback", "--link", "direct", "--name", name,
            "--state", Path.Combine(_state.FullName, name)));
        return _processes[^1];
    }
}
