using System.ComponentModel;
using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.Transport;

/// <summary>Sends requests for this machine directly, and leaves the choice of a proxy for all others to .NET.</summary>
internal sealed class ProxyHandler : DelegatingHandler
{
    private readonly HttpMessageInvoker _direct;

    /// <param name="proxy">The proxy and its credentials.</param>
    /// <param name="configure">Sets the options of both underlying handlers.</param>
    public ProxyHandler(OutboundProxy proxy, Action<SocketsHttpHandler> configure)
    {
        SocketsHttpHandler direct = OutboundHttp.CreateHandler(proxy: null), proxied = OutboundHttp.CreateHandler(proxy);
        configure(direct);
        configure(proxied);
        _direct = new(direct);
        InnerHandler = proxied;
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (IsDirect(request))
            return await _direct.SendAsync(request, cancellationToken);
        try
        {
            return await base.SendAsync(request, cancellationToken);
        }
        catch (Win32Exception login) when (login is not SocketException)
        {
            // If an account has no credentials for Negotiate or NTLM, .NET on Windows throws this instead of reporting the proxy's 407.
            throw new HttpRequestException(
                HttpRequestError.ProxyTunnelError, login.Message, inner: null, HttpStatusCode.ProxyAuthenticationRequired);
        }
    }

    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken) =>
        IsDirect(request) ? _direct.Send(request, cancellationToken) : base.Send(request, cancellationToken);

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _direct.Dispose();
        base.Dispose(disposing);
    }

    private static bool IsDirect(HttpRequestMessage request) => request.RequestUri is { } url && OutboundProxy.IsThisMachine(url);
}
