using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.Dashboard.Tests.Host;

/// <summary>
/// A TCP proxy between the browser and the dashboard. It can be cut, and restored to the same or another dashboard at the same address.
/// </summary>
internal sealed class CuttableProxy : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly List<Socket> _ends = [];
    private TcpListener? _listener;
    private Task _serving = Task.CompletedTask;

    private CuttableProxy(int port) => Port = port;

    public string Url => $"http://127.0.0.1:{Port}";

    private int Port { get; set; }

    public static CuttableProxy To(string url)
    {
        CuttableProxy wire = new(0);
        wire.Restore(url);
        return wire;
    }

    /// <summary>Closes all connections and accepts no new ones.</summary>
    public async Task CutAsync()
    {
        _listener?.Stop();
        await _serving;
        lock (_gate)
        {
            foreach (Socket end in _ends)
                end.Dispose();
            _ends.Clear();
        }
    }

    public void Restore(string url)
    {
        TcpListener listener = new(IPAddress.Loopback, Port);
        listener.Start();
        (_listener, Port) = (listener, ((IPEndPoint)listener.LocalEndpoint).Port);
        _serving = ServeAsync(listener, new(url));
    }

    public async ValueTask DisposeAsync() => await CutAsync();

    private async Task ServeAsync(TcpListener listener, Uri target)
    {
        while (true)
        {
            Socket near;
            try
            {
                near = await listener.AcceptSocketAsync();
            }
            catch (Exception stopped) when (stopped is SocketException or ObjectDisposedException or InvalidOperationException)
            {
                return;
            }

            Socket far = new(SocketType.Stream, ProtocolType.Tcp);
            lock (_gate)
                _ends.AddRange(near, far);
            _ = JoinAsync(near, far, target);
        }
    }

    private static async Task JoinAsync(Socket near, Socket far, Uri target)
    {
        try
        {
            await far.ConnectAsync(IPAddress.Loopback, target.Port);
            await Task.WhenAny(PumpAsync(near, far), PumpAsync(far, near));
        }
        catch (Exception ended) when (ended is SocketException or ObjectDisposedException)
        {
        }

        near.Dispose();
        far.Dispose();
    }

    private static async Task PumpAsync(Socket from, Socket to)
    {
        byte[] bytes = new byte[16_384];
        try
        {
            for (int read; (read = await from.ReceiveAsync(bytes)) > 0;)
                await to.SendAsync(bytes.AsMemory(0, read));
        }
        catch (Exception ended) when (ended is SocketException or ObjectDisposedException)
        {
        }
    }
}
