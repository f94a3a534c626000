using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace PeerPigeon.Transport;

/// <summary>
/// Kestrel's socket transport, which closes the connections that an <see cref="OpenFileGuard"/> refuses. It does so inside the accept loop:
/// connection middleware runs later on the thread pool, when a burst of clients may have taken every descriptor already.
/// </summary>
internal sealed class GuardedListenerFactory(SocketTransportFactory sockets, OpenFileGuard guard)
    : IConnectionListenerFactory, IConnectionListenerFactorySelector
{
    public bool CanBind(EndPoint endpoint) => sockets.CanBind(endpoint);

    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new Listener(await sockets.BindAsync(endpoint, cancellationToken), guard);

    private sealed class Listener(IConnectionListener inner, OpenFileGuard guard) : IConnectionListener
    {
        public EndPoint EndPoint => inner.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (await inner.AcceptAsync(cancellationToken) is { } connection)
            {
                if (guard.AdmitsConnection(connection.Features))
                    return connection;
                connection.Abort();
                await connection.DisposeAsync();
            }

            return null;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => inner.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
