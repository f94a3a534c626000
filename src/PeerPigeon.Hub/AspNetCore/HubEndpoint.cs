using System.IO.Pipelines;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;

namespace PeerPigeon.Hub;

/// <summary>The endpoint that accepts signaling and relay WebSockets, and answers plain HTTP requests with a banner.</summary>
internal sealed class HubEndpoint(Func<HubGate> gate, AdmissionFilter filter, TimeProvider time)
{
    private const string Text = "PeerPigeon WebSocket Signaling Server";
    /// <summary>
    /// Builds the endpoint's pipeline. The upgrade feature is wrapped first, so that the WebSocket is created on the wrapped stream.
    /// </summary>
    public RequestDelegate Build(IEndpointRouteBuilder endpoints) => endpoints.CreateApplicationBuilder()
        .Use(Relay)
        .Use(Watch)
        .UseWebSockets()
        .Use(Serve)
        .Build();

    private RequestDelegate Relay(RequestDelegate next)
    {
        RelayEndpoint relay = new(gate, filter);
        return http => RelayEndpoint.Matches(http) ? relay.ConnectAsync(http) : next(http);
    }

    private RequestDelegate Watch(RequestDelegate next) => http =>
    {
        HubGate hub = gate();
        WebSocketHubSocket socket = new(http, hub.Settings.Limits, hub.Memory.Pending, time, PipeScheduler.ThreadPool);
        WatchedUpgrade upgrade = new(http.Features.Get<IHttpUpgradeFeature>(), http.Features.Get<IHttpExtendedConnectFeature>(), socket);
        http.Features.Set<IHttpUpgradeFeature>(upgrade);
        http.Features.Set<IHttpExtendedConnectFeature>(upgrade);
        http.Features.Set<IHttpWebSocketFeature>(null);      // a feature from the host's own UseWebSockets would bypass the wrapper
        http.Features.Set(new HubUpgrade(upgrade, socket));
        return next(http);
    };

    private RequestDelegate Serve(RequestDelegate next) => http =>
        http.WebSockets.IsWebSocketRequest ? ConnectAsync(http)
        : http.Request.Path == HubEndpointExtensions.PagePath ? HubHttp.NoPageAsync(http)
        : HubHttp.WriteTextAsync(http, "text/plain", Text);

    private async Task ConnectAsync(HttpContext http)
    {
        if (await filter.TryConnectAsync(http) is not { } lease)
            return;
        try
        {
            (bool isAdmitted, AdmissionTicket? ticket) = await filter.AdmitAsync(http, lease);
            if (!isAdmitted)
                return;
            HubUpgrade made = http.Features.GetRequiredFeature<HubUpgrade>();
            await new HubConnection(gate(), made.Socket, lease, ticket, time).RunAsync(http, made.Upgrade);
        }
        finally
        {
            lease.Release();
        }
    }

    private sealed record HubUpgrade(WatchedUpgrade Upgrade, WebSocketHubSocket Socket);
}
