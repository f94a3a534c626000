using Microsoft.AspNetCore.Http;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub;

/// <summary>Accepts relay connections. They pass the same bans and admission as sessions, and have connection limits of their own.</summary>
internal sealed class RelayEndpoint(Func<HubGate> gate, AdmissionFilter filter)
{
    public static bool Matches(HttpContext http) =>
        http.Request.Query.ContainsKey(RelayFrame.QueryParameter) && http.Request.Query[RelayFrame.QueryParameter] == "1"
        && WebSocketUpgrade.IsUpgrade(http);

    public async Task ConnectAsync(HttpContext http)
    {
        if (await filter.TryConnectAsync(http) is not { } connection)
            return;
        (bool IsAdmitted, AdmissionTicket? Ticket) admission;
        try
        {
            admission = await filter.AdmitAsync(http, connection);
        }
        finally
        {
            connection.Release();
        }

        if (admission.IsAdmitted)
            await ServeAsync(http, gate(), connection.Address, admission.Ticket);
    }

    private static async Task ServeAsync(HttpContext http, HubGate hub, string? address, AdmissionTicket? ticket)
    {
        if (hub.Relay is not { } relay)
        {
            await RefuseAsync(http, hub, StatusCodes.Status403Forbidden, Refusal.NoRelay, "this hub does not relay");
            return;
        }

        if (!PeerId.TryParse(http.Request.Query["peerId"], out PeerId peer))
        {
            await RefuseAsync(http, hub, StatusCodes.Status400BadRequest, Refusal.RelayProtocol, "peerId must be 40 hexadecimal characters");
            return;
        }

        if (relay.Limiter.TryAcquire(address, out string refusal) is not { } lease)
        {
            await RefuseAsync(http, hub, StatusCodes.Status429TooManyRequests, Refusal.RelayConnections, refusal);
            return;
        }

        try
        {
            OpenSocket socket = await WebSocketUpgrade.AcceptAsync(http);
            SocketChannel channel = new(socket.Socket, socket.Stream, RelaySession.Limits, relay.Time);
            await relay.ServeAsync(new(relay, channel, lease, hub.RelayAccessOf(address, peer, ticket)));
        }
        finally
        {
            relay.Limiter.Release(lease);
        }
    }

    private static Task RefuseAsync(HttpContext http, HubGate hub, int status, Refusal reason, string text)
    {
        hub.Counters.Refuse(reason);
        return HubProblem.WriteAsync(http, status, reason, text);
    }
}
