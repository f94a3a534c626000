using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.AspNetCore.Tests.Fakes;

/// <summary>A local TCP proxy that forwards bytes unchanged and adds no forwarding headers.</summary>
internal sealed class SilentProxy : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Uri _target;
    private readonly Task _running;

    public SilentProxy(string target)
    {
        _target = new(target);
        _listener.Start();
        _running = RunAsync();
    }

    public string Url => $"http://{_listener.LocalEndpoint}";

    public async ValueTask DisposeAsync()
    {
        _listener.Stop();
        await _running;
        _listener.Dispose();
    }

    private async Task RunAsync()
    {
        List<Task> calls = [];
        try
        {
            while (true)
                calls.Add(PassAsync(await _listener.AcceptTcpClientAsync()));
        }
        catch (Exception ended) when (ended is SocketException or ObjectDisposedException or InvalidOperationException)
        {
            await Task.WhenAll(calls);
        }
    }

    private async Task PassAsync(TcpClient caller)
    {
        using (caller)
        using (TcpClient server = new())
        {
            await server.ConnectAsync(_target.Host, _target.Port);
            NetworkStream there = server.GetStream(), back = caller.GetStream();
            try
            {
                await Task.WhenAny(back.CopyToAsync(there), there.CopyToAsync(back));
            }
            catch (IOException)
            {
                // One side has disconnected.
            }
        }
    }
}
