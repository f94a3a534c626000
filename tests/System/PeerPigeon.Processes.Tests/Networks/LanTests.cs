using Newtonsoft.Json.Linq;
using PeerPigeon.Lab.Machines;
using PeerPigeon.Transport;

namespace PeerPigeon.Processes.Tests;

/// <summary>LAN discovery between real processes, on machines behind NATs.</summary>
[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class LanTests : IDisposable
{
    private const string Topology =
        """
        peers { office { }, till { count = 3 } }
        routers { cloud { kind = public }, company { kind = home }, shop { kind = home, ip = both } }
        machines {
          server { runs = hub, behind = cloud }
          desk { runs = office, behind = company }
          one { runs = till-1, behind = shop }, two { runs = till-2, behind = shop }, three { runs = till-3, behind = shop }
        }
        steps = [ { wait = 0 s } ]
        """;

    private readonly string _directory = Directory.CreateTempSubdirectory().FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [RoutersFact]
    public async Task Tills_start_without_internet_and_reach_the_office_when_the_line_returns()
    {
        string key = Path.Combine(_directory, "chain.key");
        await File.WriteAllTextAsync(key, NetworkKey.Create().ToText());
        await using LabMachines machines = await LabMachines.CreateAsync(LabText.Read(Topology), new(), CancellationToken.None);
        await machines.ConnectAsync(["one", "two", "three"], ["server", "desk"], isConnected: false);
        string url = $"ws://{machines.AddressOf("hub")}:3000";

        // The third till has no hub URL at all.
        await using PigeonProcess hub = Start("hub", "hub", "--listen", "http://0.0.0.0:3000");
        await using PigeonProcess office = Join("office", url), first = Join("till-1", "--lan", url), second = Join("till-2", url, "--lan");
        await using PigeonProcess third = Join("till-3", "--lan");
        await Task.WhenAll(new[] { first, second, third }.Select(async till =>
        {
            await till.EventAsync("ready", within: TestTimeouts.Start);
            await till.LinkedAsync(2);
        }));

        await AskAsync(third, first, "till-1");
        await third.CommandAsync("storeWatch");
        await second.CommandAsync("storePut", ("name", "sale"), ("value", 7), ("space", "shared"));
        await third.EventAsync("document-changed", line => (int?)line["document"]!["value"] == 7, TestTimeouts.Mesh);
        Assert.DoesNotContain(first.Events, line => (string?)line["event"] == "status" && (bool)line["status"]!["connected"]!);

        await using PigeonProcess doctor = Start("till-3", "doctor", "--lan", "--json");
        JObject finding = await doctor.EventAsync("finding", line => (string?)line["check"] == "lan", TestTimeouts.Start);
        Assert.Equal("3 peers of any network found and reached on eth0", (string?)finding["message"]);

        await office.CommandAsync("storeWatch");
        await machines.ConnectAsync(["one", "two", "three"], ["server", "desk"], isConnected: true);

        await office.EventAsync("document-changed", line => (string?)line["name"] == "sale", 2 * TestTimeouts.Mesh);
        await AskAsync(third, office, "office");
        Assert.Equal("", third.Errors);

        PigeonProcess Start(string name, params string[] arguments) =>
            PigeonProcess.StartWith(start => machines.RunInMachine(name, start), arguments);

        PigeonProcess Join(string name, params string[] options) => Start(
            name,
            ["join", .. options, "--network", "chain", "--network-key-file", key, "--name", name, "--state", Path.Combine(_directory, name), "--json"]);
    }

    private static async Task AskAsync(PigeonProcess caller, PigeonProcess server, string name)
    {
        await server.CommandAsync("serve", ("topic", "stock"));
        await caller.EventAsync("member-joined", line => (string?)line["name"] == name, TestTimeouts.Mesh);
        Task<JObject> request = server.EventAsync("request", within: TestTimeouts.Mesh), reply;

        // The caller learns of the handler a moment after it was registered.
        while (await Task.WhenAny(reply = caller.CommandAsync("ask", ("to", name), ("topic", "stock"), ("content", "apples")), request) == reply)
        {
            Assert.Equal("no_handler", (string?)(await reply)["error"]?["code"]);
            await Task.Delay(TimeSpan.FromMilliseconds(200));
        }

        await server.CommandAsync("answer", ("requestId", (await request)["requestId"]!), ("content", 12));
        Assert.Equal(12, (int?)(await reply)["result"]?["content"]);
    }
}
