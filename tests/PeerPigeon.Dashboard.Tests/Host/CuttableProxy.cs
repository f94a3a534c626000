using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.Dashboard.Tests.Host;

/// <summary>
/// A TCP proxy between the browser and a web server. It can be cut, and restored to the same or another server at the same address.
/// </summary>
internal sealed class CuttableProxy : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly List<Socket> _ends = [];
    private readonly TimeSpan _delay;
    private volatile Uri[] _targets = [];
    private TcpListener? _listener;
    private Task _serving = Task.CompletedTask;

    private CuttableProxy(TimeSpan delay) => _delay = delay;

    public string Url => $"http://127.0.0.1:{Port}";

    private int Port { get; set; }

    public static CuttableProxy To(string url, TimeSpan roundTrip = default)
    {
        CuttableProxy wire = new(roundTrip / 2);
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

    /// <summary>Spreads new connections over these servers in turn, as a load balancer without sticky sessions does.</summary>
    public void Balance(params string[] urls) => _targets = [.. urls.Select(url => new Uri(url))];

    public void Restore(string url)
    {
        Balance(url);
        TcpListener listener = new(IPAddress.Loopback, Port);
        listener.Start();
        (_listener, Port) = (listener, ((IPEndPoint)listener.LocalEndpoint).Port);
        _serving = ServeAsync(listener);
    }

    public async ValueTask DisposeAsync() => await CutAsync();

    private async Task ServeAsync(TcpListener listener)
    {
        for (var count = 0; ; count++)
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
            Uri[] targets = _targets;
            _ = JoinAsync(near, far, targets[count % targets.Length]);
        }
    }

    private async Task JoinAsync(Socket near, Socket far, Uri target)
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

    private async Task PumpAsync(Socket from, Socket to)
    {
        byte[] bytes = new byte[16_384];
        Task sending = Task.CompletedTask;
        try
        {
            for (int read; (read = await from.ReceiveAsync(bytes)) > 0;)
                sending = SendAsync(Task.WhenAll(sending, Task.Delay(_delay)), bytes[..read]);
            await sending;
        }
        catch (Exception ended) when (ended is SocketException or ObjectDisposedException)
        {
        }

        async Task SendAsync(Task due, byte[] chunk)
        {
            await due;
            await to.SendAsync(chunk);
        }
    }
}
