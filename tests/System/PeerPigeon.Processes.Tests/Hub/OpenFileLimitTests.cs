using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;

namespace PeerPigeon.Processes.Tests;

[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class OpenFileLimitTests : IDisposable
{
    private const int Limit = 600;

    private readonly List<IDisposable> _clients = [];
    private readonly HttpClient _http = new() { DefaultRequestHeaders = { ConnectionClose = true } };
    private readonly CancellationTokenSource _hang = new(TimeSpan.FromMinutes(3));

    public void Dispose()
    {
        CloseClients();
        _http.Dispose();
        _hang.Dispose();
    }

    [UnixFact("ulimit")]
    public async Task A_hub_at_the_limit_refuses_new_clients_keeps_its_sessions_and_recovers()
    {
        await using var hub = PigeonProcess.StartAfter($"ulimit -n {Limit}", "hub", "--listen", "http://127.0.0.1:0", "--json");
        Uri url = new((string)(await hub.EventAsync("ready", within: TestTimeouts.Start))["listen"]![0]!);
        ClientWebSocket first = await ConnectAsync(url), last = first;
        while (last.State == WebSocketState.Open)
            last = await ConnectAsync(url);

        Assert.Equal(HttpStatusCode.ServiceUnavailable, last.HttpStatusCode);
        Assert.Contains("open_files\"} 1", await _http.GetStringAsync(new Uri(url, "metrics")), StringComparison.Ordinal);
        await WarnedAsync(hub, "OpenFileGuard");

        await FloodAsync(url.Port);
        await first.SendAsync("""{"type":"ping"}"""u8.ToArray(), WebSocketMessageType.Text, endOfMessage: true, _hang.Token);
        await ReceiveAsync(first, "pong");

        CloseClients();
        // Polls, because nothing announces that the hub has released the closed sockets.
        while ((await ConnectAsync(url)).State != WebSocketState.Open)
            await Task.Delay(50, _hang.Token);
        await StopAsync(hub);
    }

    [UnixFact("ulimit")]
    public async Task A_peer_survives_more_connections_to_its_API_and_its_direct_listener_than_it_may_have_open_files()
    {
        int directPort = FreePort();
        await using var peer = PigeonProcess.StartAfter(
            $"ulimit -n {Limit}", "join", $"ws://127.0.0.1:{FreePort()}", "--network", "x", "--link", "direct",
            "--direct-listen", $"127.0.0.1:{directPort}", "--http", "0", "--json");
        Uri api = new((string)(await peer.EventAsync("ready", within: TestTimeouts.Start))["http"]!);

        await FloodAsync(directPort);
        await WarnedAsync(peer, "SharedSockets");
        await FloodAsync(api.Port);
        await WarnedAsync(peer, "OpenFileGuard");

        Assert.True((bool)(await peer.CommandAsync("status"))["ok"]!);
        CloseClients();
        await StopAsync(peer);
    }

    private static async Task StopAsync(PigeonProcess process)
    {
        process.Signal(System.Runtime.InteropServices.PosixSignal.SIGTERM);
        Assert.Equal(Cli.Shell.ExitCodes.Terminated, await process.ExitAsync(TestTimeouts.Start));
    }

    private static int FreePort()
    {
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    private async Task WarnedAsync(PigeonProcess process, string source)
    {
        string warning = $"warning {source}: New connections are refused, because this process is close to its limit of {Limit} open files";
        // Polls, because the process has no event for new output.
        while (!process.Errors.Contains(warning, StringComparison.Ordinal))
        {
            Assert.False(_hang.IsCancellationRequested, $"no warning from {source} in: {process.Errors}");
            await Task.Delay(50, CancellationToken.None);
        }
    }

    private async Task<ClientWebSocket> ConnectAsync(Uri hub)
    {
        ClientWebSocket client = new() { Options = { CollectHttpResponseDetails = true } };
        _clients.Add(client);
        try
        {
            await client.ConnectAsync(new($"ws://{hub.Authority}/?peerId={Guid.NewGuid():N}00000000"), _hang.Token);
        }
        catch (WebSocketException)
        {
            // The caller reads the state and the status.
        }

        return client;
    }

    // Connections that send nothing, more than the process could hold.
    private async Task FloodAsync(int port)
    {
        for (var i = 0; i < Limit; i++)
        {
            Socket socket = new(SocketType.Stream, ProtocolType.Tcp);
            _clients.Add(socket);
            try
            {
                await socket.ConnectAsync(IPAddress.Loopback, port, _hang.Token);
            }
            catch (SocketException reset) when (reset.SocketErrorCode == SocketError.ConnectionReset)
            {
                // The server refused it before the call returned.
            }
        }
    }

    private async Task ReceiveAsync(ClientWebSocket client, string type)
    {
        var buffer = new byte[16 * 1024];
        string message;
        do
            message = Encoding.UTF8.GetString(buffer, 0, (await client.ReceiveAsync(buffer, _hang.Token)).Count);
        while (!message.Contains($"\"{type}\"", StringComparison.Ordinal));
    }

    private void CloseClients()
    {
        _clients.ForEach(client => client.Dispose());
        _clients.Clear();
    }
}
