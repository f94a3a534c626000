using System.Net;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Messaging;

namespace PeerPigeon.AspNetCore;

/// <summary>Where Kestrel listens for one HTTP version of a service.</summary>
internal sealed class MeshEndPoint(string service, bool isHttp2) : EndPoint
{
    public string Service => service;

    public bool IsHttp2 => isHttp2;

    public override string ToString() => isHttp2 ? $"mesh/{service} (HTTP/2)" : $"mesh/{service}";
}

/// <summary>
/// Kestrel's transport for the mesh. The two endpoints of a service share its listener, which sorts the streams by their first bytes.
/// </summary>
internal sealed class MeshListenerFactory(IServiceProvider services) : IConnectionListenerFactory, IConnectionListenerFactorySelector
{
    private readonly Dictionary<string, Listener> _http1 = new(StringComparer.Ordinal);

    public bool CanBind(EndPoint endpoint) => endpoint is MeshEndPoint;

    // Kestrel binds its endpoints one at a time, in the order in which they were added.
    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        var mesh = (MeshEndPoint)endpoint;
        Listener listener = new(mesh);
        if (!mesh.IsHttp2)
            return new(_http1[mesh.Service] = listener);
        Listener http1 = _http1[mesh.Service];
        IPeerPigeonMesh peer = services.GetRequiredService<IPeerPigeonMesh>();
        http1.Service = listener.Service = (ServiceListener)peer.Accept(mesh.Service, async (stream, _, cancel) =>
        {
            MeshConnection connection = new(stream);
            await connection.RunAsync(isHttp2 => (isHttp2 ? listener : http1).TryAdd(connection), cancel);
        });
        listener.Service.IsDrainedByOwner = true;
        return new(listener);
    }

    private sealed class Listener(MeshEndPoint endPoint) : IConnectionListener
    {
        // The limit on streams bounds it.
        private readonly Channel<ConnectionContext> _accepted = Channel.CreateUnbounded<ConnectionContext>();

        public EndPoint EndPoint => endPoint;

        public ServiceListener? Service { get; set; }

        public bool TryAdd(ConnectionContext connection) => _accepted.Writer.TryWrite(connection);

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
            await _accepted.Reader.WaitToReadAsync(cancellationToken) && _accepted.Reader.TryRead(out ConnectionContext? next) ? next : null;

        // The open connections stay, so that Kestrel can finish their requests.
        public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
        {
            Service?.Withdraw();
            _accepted.Writer.TryComplete();
            return default;
        }

        public async ValueTask DisposeAsync()
        {
            await UnbindAsync();
            while (_accepted.Reader.TryRead(out ConnectionContext? waiting))
                await waiting.DisposeAsync();
        }
    }
}
