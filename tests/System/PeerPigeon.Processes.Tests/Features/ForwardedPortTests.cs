using System.Net;
using System.Net.Sockets;
using Newtonsoft.Json.Linq;
using PeerPigeon.Transport;

namespace PeerPigeon.Processes.Tests;

/// <summary><c>--expose</c> and <c>--forward</c> between processes on loopback.</summary>
[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class ForwardedPortTests : IAsyncLifetime, IDisposable
{
    private readonly string _key = Path.GetTempFileName();
    private readonly DirectoryInfo _states = Directory.CreateTempSubdirectory();
    private readonly TcpListener _server = new(IPAddress.Loopback, 0);
    private readonly List<PigeonProcess> _processes = [];
    private PigeonProcess _office = null!, _shop = null!;
    private string _hub = "";
    private IPEndPoint[] _ports = [];

    public async Task InitializeAsync()
    {
        await File.WriteAllTextAsync(_key, NetworkKey.Create().ToText());
        _server.Start();
        _processes.Add(await PigeonProcess.ReadyAsync("hub", "--listen", "http://127.0.0.1:0"));
        _hub = (string)(await _processes[0].EventAsync("ready"))["listen"]![0]!;
        _shop = await JoinAsync("shop", "--expose", $"echo={_server.LocalEndpoint}", "--expose", "down=127.0.0.1:1");
        _office = await JoinAsync("office", "--forward", "0=shop/echo", "--forward", "0=shop/down", "--forward", "0=shop/unlisted");
        await _office.EventAsync("member-joined", within: TestTimeouts.Mesh);
        _ports = [.. (await PortsAsync(_office)).Select(port => IPEndPoint.Parse((string)port["address"]!))];
    }

    public async Task DisposeAsync()
    {
        foreach (PigeonProcess process in _processes)
            await process.DisposeAsync();
    }

    public void Dispose()
    {
        _server.Dispose();
        File.Delete(_key);
        _states.Delete(recursive: true);
    }

    [Fact]
    public async Task Failed_connections_are_reset_and_explained_and_a_name_stays_pinned_to_its_first_id()
    {
        Assert.All(_ports, port => Assert.Equal(IPAddress.Loopback, port.Address));
        await AssertResetAsync(_ports[1], "cannot connect to the program behind it");
        await AssertResetAsync(_ports[2], "has no service 'unlisted'");
        Assert.Contains("exposed without a state directory", _shop.Errors, StringComparison.Ordinal);

        using Socket client = await ConnectAsync(_ports[0]), accepted = await _server.AcceptSocketAsync();
        _shop.Signal(System.Runtime.InteropServices.PosixSignal.SIGTERM);
        await Assert.ThrowsAsync<SocketException>(() => client.ReceiveAsync(new byte[1]).WaitAsync(TestTimeouts.Mesh));
        await _office.EventAsync("member-left", within: TestTimeouts.Mesh);

        PigeonProcess impostor = await JoinAsync("shop", "--expose", $"echo={_server.LocalEndpoint}");
        await _office.EventAsync("member-joined", line => (string?)line["peerId"] == impostor.PeerId, TestTimeouts.Mesh);
        await AssertResetAsync(_ports[0], "Another id now claims the name");
    }

    [Fact]
    public async Task Name_stays_pinned_across_a_restart_until_its_new_id_is_accepted()
    {
        PigeonProcess till = await JoinAsync("till", "--state", Path.Combine(_states.FullName, "old"), "--expose", $"echo={_server.LocalEndpoint}");
        await AssertForwardedAsync(await RestartOfficeAsync(till));
        await StopAsync(till);

        till = await JoinAsync("till", "--state", Path.Combine(_states.FullName, "new"), "--expose", $"echo={_server.LocalEndpoint}");
        await AssertResetAsync(await RestartOfficeAsync(till), "(name_changed)");

        JObject accepted = await _office.CommandAsync(
            "enqueue", ("to", "till"), ("topic", "hello"), ("content", 1), ("expiresInSeconds", 60), ("acceptChangedId", true));
        Assert.True((bool)accepted["ok"]!, $"{accepted}");
        await AssertForwardedAsync(await RestartOfficeAsync(till));

        async Task<IPEndPoint> RestartOfficeAsync(PigeonProcess target)
        {
            await StopAsync(_office);
            _office = await JoinAsync("office", "--state", Path.Combine(_states.FullName, "office"), "--forward", "0=till/echo");
            await _office.EventAsync("member-joined", line => (string?)line["peerId"] == target.PeerId, TestTimeouts.Mesh);
            return IPEndPoint.Parse((string)(await PortsAsync(_office))[0]["address"]!);
        }

        async Task AssertForwardedAsync(IPEndPoint port)
        {
            using Socket client = await ConnectAsync(port), served = await _server.AcceptSocketAsync().WaitAsync(TestTimeouts.Mesh);
        }

        static Task StopAsync(PigeonProcess peer)
        {
            peer.Signal(System.Runtime.InteropServices.PosixSignal.SIGTERM);
            return peer.ExitAsync(TestTimeouts.Mesh);
        }
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Reader_that_is_behind_sees_a_reset_when_its_peer_ends(bool isKilled)
    {
        using Socket client = await ConnectAsync(_ports[0]), accepted = await _server.AcceptSocketAsync();
        await accepted.SendAsync(new byte[1000]);
        await client.ReceiveAsync(new byte[1]);
        if (isKilled)
            _office.ForceKill();
        else
            _office.Signal(System.Runtime.InteropServices.PosixSignal.SIGTERM);
        await _office.ExitAsync(TestTimeouts.Mesh);

        await using NetworkStream rest = new(client);
        await Assert.ThrowsAsync<IOException>(() => rest.CopyToAsync(Stream.Null));
    }

    [Fact]
    public async Task Reset_by_the_target_never_arrives_as_a_clean_end()
    {
        for (var i = 0; i < 300; i++)
        {
            using Socket client = await ConnectAsync(_ports[0]), accepted = await _server.AcceptSocketAsync();
            await using NetworkStream stream = new(client);
            await client.SendAsync(new byte[260_000]);
            await accepted.ReceiveAsync(new byte[1]);
            accepted.Close(timeout: 0);

            await Assert.ThrowsAsync<IOException>(() => stream.CopyToAsync(Stream.Null).WaitAsync(TestTimeouts.Mesh));
        }
    }

    [Fact]
    public async Task Reset_by_a_client_reaches_a_target_that_has_no_operation_to_notice_it()
    {
        using Socket full = await ConnectAsync(_ports[0]), flooded = await _server.AcceptSocketAsync();
        using Socket halfClosed = await ConnectAsync(_ports[0]), idle = await _server.AcceptSocketAsync();
        halfClosed.Shutdown(SocketShutdown.Send);
        Assert.Equal(0, await idle.ReceiveAsync(new byte[1]));
        Task upload = FloodAsync(full), download = FloodAsync(flooded);
        // Real sockets give no signal when they are full, so this polls until the flood has stalled.
        for (long before = -1, sent; (sent = (long)(await PortsAsync(_office))[0]["bytesSent"]!) != before; before = sent)
            await Task.Delay(300);

        full.Close(timeout: 0);
        halfClosed.Close(timeout: 0);

        await Task.WhenAll(upload, download).WaitAsync(TestTimeouts.Mesh);
        await CountHandlesAsync();

        static Task FloodAsync(Socket socket) => Assert.ThrowsAnyAsync<Exception>(async () =>
        {
            for (byte[] block = new byte[65_536]; ;)
                await socket.SendAsync(block);
        });
    }

    [Fact]
    public async Task Connect_sends_all_input_to_a_service_that_has_ended_its_output()
    {
        PigeonProcess node = await JoinAsync("desk", "--http", "0");
        await node.EventAsync("member-joined", line => (string?)line["name"] == "shop", TestTimeouts.Mesh);
        await using PigeonProcess connect = PigeonProcess.Start("connect", "shop/echo", "--node", (string)(await node.EventAsync("ready"))["http"]!);
        using Socket accepted = await _server.AcceptSocketAsync().WaitAsync(TestTimeouts.Start);
        using StreamReader reader = new(new NetworkStream(accepted));
        accepted.Shutdown(SocketShutdown.Send);

        Task<string> received = reader.ReadToEndAsync();
        await connect.WriteLineAsync(new string('x', 5_000_000));
        connect.EndInput();

        Assert.Equal(5_000_000, (await received.WaitAsync(TestTimeouts.Mesh)).TrimEnd().Length);
        Assert.Equal(0, await connect.ExitAsync(TestTimeouts.Mesh));
    }

    [Fact]
    public async Task Ten_thousand_short_connections_leave_no_socket_or_memory_behind()
    {
        await RunAsync(1000);
        int[] before = await CountHandlesAsync();
        await RunAsync(10_000);

        Assert.All(before.Zip(await CountHandlesAsync()), handles => Assert.InRange(handles.Second, 0, handles.First + 20));
        JToken port = (await PortsAsync(_shop))[0]!;
        Assert.Equal((11_000, 0, 55_000), ((int)port["totalConnections"]!, (int)port["failedConnections"]!, (int)port["bytesSent"]!));

        Task RunAsync(int count) => Task.WhenAll(
            Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 32 }, (_, cancel) => ServeAsync(cancel)),
            Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 32 }, (_, cancel) => CallAsync(cancel)))
            .WaitAsync(5 * TestTimeouts.Mesh);
    }

    private static async Task<JArray> PortsAsync(PigeonProcess peer) => (JArray)(await peer.CommandAsync("status"))["result"]!["ports"]!;

    private static async Task<Socket> ConnectAsync(IPEndPoint port)
    {
        Socket socket = new(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(port);
        return socket;
    }

    // The server answers only after the client's half-close.
    private async ValueTask ServeAsync(CancellationToken cancel)
    {
        await using NetworkStream stream = new(await _server.AcceptSocketAsync(cancel), ownsSocket: true);
        using MemoryStream request = new();
        await stream.CopyToAsync(request, cancel);
        await stream.WriteAsync(request.ToArray(), cancel);
    }

    private async ValueTask CallAsync(CancellationToken cancel)
    {
        using Socket socket = await ConnectAsync(_ports[0]);
        using StreamReader reader = new(new NetworkStream(socket));
        await socket.SendAsync("hello"u8.ToArray(), cancel);
        socket.Shutdown(SocketShutdown.Send);
        Assert.Equal("hello", await reader.ReadToEndAsync(cancel));
    }

    /// <summary>The open handles of each peer, once its connections have ended.</summary>
    private async Task<int[]> CountHandlesAsync()
    {
        List<int> figures = [];
        foreach (PigeonProcess peer in new[] { _office, _shop })
        {
            using CancellationTokenSource timeout = new(TestTimeouts.Mesh);
            while ((int)(await PortsAsync(peer))[0]["connections"]! > 0)
                await Task.Delay(50, timeout.Token);
            using var process = System.Diagnostics.Process.GetProcessById(peer.Id);
            figures.Add(process.HandleCount);
        }

        return [.. figures];
    }

    private async Task AssertResetAsync(IPEndPoint port, string reason)
    {
        await Assert.ThrowsAsync<SocketException>(async () =>
        {
            using Socket client = await ConnectAsync(port);
            await client.ReceiveAsync(new byte[1]).WaitAsync(TestTimeouts.Mesh);
        });
        using CancellationTokenSource timeout = new(TestTimeouts.Mesh);
        while (!_office.Errors.Contains(reason, StringComparison.Ordinal))
        {
            Assert.False(timeout.IsCancellationRequested, _office.Errors);
            await Task.Delay(50);
        }
    }

    // A heap limit of 64 MiB turns a leaked buffer into a failure.
    private async Task<PigeonProcess> JoinAsync(string name, params string[] ports)
    {
        _processes.Add(await PigeonProcess.ReadyAsync(
            [("DOTNET_GCHeapHardLimit", "4000000")],
            ["join", _hub, "--network", "chain", "--network-key-file", _key, "--name", name, "--json", .. ports]));
        return _processes[^1];
    }
}
