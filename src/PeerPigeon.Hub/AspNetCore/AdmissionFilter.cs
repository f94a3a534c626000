using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub;

/// <summary>
/// Applies connection limits, bans and the admission check to a request, before its WebSocket is accepted or a listing is returned.
/// </summary>
/// <param name="admission">The host's admission check; null admits every client.</param>
/// <param name="log">Logs failures of the admission check.</param>
internal sealed class AdmissionFilter(Func<HubGate> gate, IHubAdmission? admission, ILogger log, IServiceProvider services)
{
    private readonly Lazy<AdmissionService?> _admissionService = new(() => admission is null ? null : gate().CreateAdmissionService(admission, log));
    private readonly OpenFileGuard _files = services.GetService<OpenFileGuard>() ?? OpenFileGuard.For(log);

    /// <summary>Acquires a connection lease for the client's address, or writes the error response for a limit or a ban.</summary>
    /// <returns>Null if the request was refused.</returns>
    public async ValueTask<ConnectionLease?> TryConnectAsync(HttpContext http)
    {
        if (!_files.AdmitsSession(http.Features))
        {
            gate().Counters.Refuse(Refusal.OpenFiles);
            http.Response.Headers.Connection = "close";
            await HubProblem.WriteAsync(
                http, StatusCodes.Status503ServiceUnavailable, Refusal.OpenFiles,
                $"the hub is close to its limit of {_files.Limit} open files; try again later", TimeSpan.FromSeconds(1));
            return null;
        }

        ConnectResult result = gate().TryConnect(
            http.Connection.RemoteIpAddress is { } address ? AddressKey.Of(address) : null, http.Request.Query["peerId"]);
        if (result.Lease is null)
        {
            int status = result.Reason switch
            {
                Refusal.Banned => StatusCodes.Status403Forbidden,
                Refusal.NoCluster => StatusCodes.Status503ServiceUnavailable,
                _ => StatusCodes.Status429TooManyRequests,
            };
            await HubProblem.WriteAsync(http, status, result.Reason, result.Text, result.RetryAfter);
        }

        return result.Lease;
    }

    /// <summary>Runs the admission check, and writes the error response if the client is refused.</summary>
    /// <returns>Whether the client is admitted, and its ticket for entering networks.</returns>
    public async ValueTask<(bool IsAdmitted, AdmissionTicket? Ticket)> AdmitAsync(HttpContext http, ConnectionLease lease)
    {
        if (_admissionService.Value is not { } service)
            return (true, null);
        QueryToken.Move(http);
        HubVisitor visitor = new(
            PeerId.TryParse(http.Request.Query["peerId"], out PeerId peer) ? peer : null, http.Connection.RemoteIpAddress?.ToString());
        HubVerdict verdict = await service.AdmitAsync(http, visitor);
        if (verdict.IsAdmitted)
            return (true, new(service, visitor, verdict.Until));
        gate().Reject(lease, visitor.PeerId);
        await HubProblem.WriteAsync(http, verdict.Status, Refusal.NotAdmitted, verdict.Reason);
        return (false, null);
    }

    /// <summary>Applies the same checks to an HTTP handler that reveals networks or hubs. The request counts as a connection while it runs.</summary>
    public RequestDelegate Guard(RequestDelegate answer) => async http =>
    {
        if (await TryConnectAsync(http) is not { } lease)
            return;
        try
        {
            // A CORS preflight request carries no token.
            if (HttpMethods.IsOptions(http.Request.Method) || (await AdmitAsync(http, lease)).IsAdmitted)
                await answer(http);
        }
        finally
        {
            lease.Release();
        }
    };
}
