using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Processes.Tests;

[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public class LifecycleTests
{
    [UnixFact("signals")]
    public async Task A_peer_outlives_its_hub_and_its_input_and_keeps_its_id_in_its_state_directory()
    {
        string state = Directory.CreateTempSubdirectory("pigeon-state-").FullName;
        string listen = $"http://127.0.0.1:{FreePort()}";
        try
        {
            // The hub is down at first. The peer still becomes ready, and connects when the hub starts.
            await using PigeonProcess peer = await PigeonProcess.ReadyAsync("join", listen, "--network", "gaming", "--state", state);
            peer.EndInput();
            await using PigeonProcess hub = await PigeonProcess.ReadyAsync("hub", "--listen", listen);
            await peer.EventAsync("status", line => (bool)line["status"]!["connected"]!, TestTimeouts.Mesh);
            JObject session = await hub.EventAsync("session-opened", line => (string?)line["peerId"] == peer.PeerId);
            // If the announcement takes over two seconds, the hub reports the network in a separate event.
            if ((string?)session["networkName"] is null)
                session = await hub.EventAsync("session-entered", line => (string?)line["peerId"] == peer.PeerId);
            Assert.Equal("gaming", (string?)session["networkName"]);

            peer.Signal(PosixSignal.SIGINT);
            Assert.Equal(130, await peer.ExitAsync(TestTimeouts.Stop));
            await hub.EventAsync("session-closed", line => (string?)line["peerId"] == peer.PeerId);

            await using PigeonProcess again = await PigeonProcess.ReadyAsync("join", listen, "--network", "gaming", "--state", state);
            Assert.Equal(peer.PeerId, again.PeerId);
            await again.EventAsync("status", line => (bool)line["status"]!["connected"]!, TestTimeouts.Mesh);

            // Both exit within five seconds, in either order.
            hub.Signal(PosixSignal.SIGTERM);
            Assert.Equal(143, await hub.ExitAsync(TestTimeouts.Stop));
            again.Signal(PosixSignal.SIGTERM);
            Assert.Equal(143, await again.ExitAsync(TestTimeouts.Stop));
            Assert.All([.. peer.Lines, .. hub.Lines, .. again.Lines], line => Assert.StartsWith("{", line, StringComparison.Ordinal));
        }
        finally
        {
            Directory.Delete(state, recursive: true);
        }
    }

    [Fact]
    public async Task State_directory_is_locked_by_one_process_and_freed_when_it_is_killed()
    {
        string state = Directory.CreateTempSubdirectory("pigeon-state-").FullName;
        string[] join = ["join", "ws://127.0.0.1:1", "--network", "gaming", "--state", state];
        try
        {
            await using PigeonProcess first = await PigeonProcess.ReadyAsync(join);
            await using PigeonProcess second = PigeonProcess.Start(join);
            Assert.Equal(1, await second.ExitAsync(TestTimeouts.Start));
            Assert.Contains($"'{state}' is in use by another peer", second.Errors, StringComparison.Ordinal);
            Assert.Empty(second.Lines);

            Assert.True((bool)(await first.CommandAsync("fallback", ("allow", false)))["ok"]!);
            Assert.True((bool)(await first.CommandAsync("disconnect"))["ok"]!);
            first.ForceKill();
            await first.ExitAsync(TestTimeouts.Stop);

            await using PigeonProcess again = await PigeonProcess.ReadyAsync(join);
            JObject status = (JObject)(await again.CommandAsync("status"))["result"]!;
            Assert.Equal((first.PeerId, false), ((string?)status["peerId"], (bool)status["allowGlobalFallback"]!));
        }
        finally
        {
            Directory.Delete(state, recursive: true);
        }
    }

    [Fact]
    public async Task Failed_start_prints_one_error_line_and_nothing_on_standard_output()
    {
        string config = Path.GetTempFileName();
        await File.WriteAllTextAsync(config, "peerpigeon.webrtc.port = 70000");
        try
        {
            await using PigeonProcess peer = PigeonProcess.Start("join", "ws://127.0.0.1:1", "--network", "gaming", "--config", config, "--json");
            Assert.Equal(2, await peer.ExitAsync(TestTimeouts.Start));
            Assert.Empty(peer.Lines);
            Assert.Equal($"pigeon join: --config '{Path.GetFileName(config)}': peerpigeon.webrtc.port (70000) must be from 0 to 65535", peer.Errors);
        }
        finally
        {
            File.Delete(config);
        }
    }

    [UnixTheory("signals")]
    [InlineData("hub", "--listen", "http://127.0.0.1:0")]
    [InlineData("join", "ws://127.0.0.1:1", "--network", "gaming", "--http", "0")]
    public async Task First_start_writes_no_data_protection_key_and_logs_no_warning_about_it(params string[] arguments)
    {
        string home = Directory.CreateTempSubdirectory("pigeon-home-").FullName;
        try
        {
            await using PigeonProcess first = await PigeonProcess.ReadyAsync([("HOME", home)], arguments);
            first.Signal(PosixSignal.SIGINT);
            Assert.Equal(130, await first.ExitAsync(TestTimeouts.Stop));

            Assert.Empty(Directory.EnumerateFileSystemEntries(home, "*", SearchOption.AllDirectories));
            Assert.DoesNotContain("XmlKeyManager", first.Errors, StringComparison.Ordinal);
        }
        finally
        {
            Directory.Delete(home, recursive: true);
        }
    }

    [Fact]
    public async Task Quit_exits_with_0_and_a_port_in_use_with_1()
    {
        using TcpListener taken = new(IPAddress.Loopback, 0);
        taken.Start();
        int port = ((IPEndPoint)taken.LocalEndpoint).Port;

        await using PigeonProcess hub = PigeonProcess.Start("hub", "--listen", $"http://127.0.0.1:{port}");
        await using PigeonProcess api = PigeonProcess.Start("join", "ws://127.0.0.1:1", "--network", "gaming", "--http", $"{port}");
        await using PigeonProcess quits = await PigeonProcess.ReadyAsync("join", "ws://127.0.0.1:1", "--network", "gaming");

        Assert.True((bool)(await quits.CommandAsync("quit"))["ok"]!);
        Assert.Equal(0, await quits.ExitAsync(TestTimeouts.Stop));
        foreach (PigeonProcess refused in (PigeonProcess[])[hub, api])
        {
            Assert.Equal(1, await refused.ExitAsync(TestTimeouts.Start));
            Assert.Contains($"127.0.0.1:{port}", Assert.Single(refused.Errors.Split('\n')), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Demo_runs_all_steps_serves_the_first_peer_and_exits_with_0()
    {
        long start = Stopwatch.GetTimestamp();
        await using PigeonProcess demo = await PigeonProcess.ReadyAsync("demo", "--http", "0");
        Assert.Equal(0, await demo.ExitAsync(TestTimeouts.End));

        JObject result = Assert.Single(demo.Events, line => (string?)line["event"] == "result");
        Assert.True((bool)result["held"]!);
        Assert.Equal(
            ["join", "chat", "direct", "fallback", "return"],
            demo.Events.Where(line => (string?)line["event"] == "step").Select(line => (string?)line["name"]));
        JObject[] ready = [.. demo.Events.Where(line => (string?)line["event"] == "ready")];
        Assert.Equal(12, ready.Length);
        Assert.Equal((string?)ready[0]["listen"]![0], (string?)ready[1]["http"]);
        Assert.Equal("", demo.Errors);
        Assert.True(Stopwatch.GetElapsedTime(start) < TimeSpan.FromMinutes(1));
    }

    [UnixFact("signals")]
    public async Task Demo_serves_the_browser_peer_page_and_the_hub_dashboard_requires_its_token_remotely()
    {
        string directory = Directory.CreateTempSubdirectory("pigeon-npm-").FullName;
        string file = Path.Combine(directory, "token.txt"), token = new('k', 32);
        await File.WriteAllTextAsync(file, token + "\n");
        using HttpClient http = new();
        try
        {
            await using (PigeonProcess demo = await PigeonProcess.ReadyAsync("demo", "--http", "0", "--npm", directory, "--seconds", "600"))
            {
                string page = await http.GetStringAsync($"{(string?)demo.Events[0]["listen"]![0]}/peer");
                Assert.Contains($"is not installed in {directory}", page, StringComparison.Ordinal);
                demo.Signal(PosixSignal.SIGINT);
                Assert.Equal(130, await demo.ExitAsync(TestTimeouts.Stop));
            }

            await using PigeonProcess hub = await PigeonProcess.ReadyAsync("hub", "--listen", "http://127.0.0.1:0", "--http-token-file", file);
            string address = $"{(string?)hub.Events[0]["listen"]![0]}/dashboard";
            Assert.Equal(HttpStatusCode.Unauthorized, await AskAsync(address, null));
            Assert.Equal(HttpStatusCode.OK, await AskAsync(address, token));
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }

        // Simulates a remote browser by using a foreign host name.
        async Task<HttpStatusCode> AskAsync(string url, string? with)
        {
            using HttpRequestMessage request = new(HttpMethod.Get, url) { Headers = { Host = "hub.example" } };
            request.Headers.Authorization = with is null ? null : new("Bearer", with);
            using HttpResponseMessage answer = await http.SendAsync(request);
            return answer.StatusCode;
        }
    }

    [Fact]
    public async Task Simulation_output_is_identical_for_the_same_seed_and_differs_for_another()
    {
        string[] arguments = ["sim", "mesh", "--nodes", "8", "--trace", "--json", "--seed"];
        await using PigeonProcess first = PigeonProcess.Start([.. arguments, "7"]);
        await using PigeonProcess second = PigeonProcess.Start([.. arguments, "7"]);
        await using PigeonProcess other = PigeonProcess.Start([.. arguments, "8"]);

        foreach (PigeonProcess process in (PigeonProcess[])[first, second, other])
            Assert.Equal(0, await process.ExitAsync(TestTimeouts.End));
        Assert.Equal(first.Lines, second.Lines);
        Assert.NotEqual((string?)first.Events[^1]["digest"], (string?)other.Events[^1]["digest"]);
    }

    private static int FreePort()
    {
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }
}
