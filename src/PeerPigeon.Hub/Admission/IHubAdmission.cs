using Microsoft.AspNetCore.Http;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>
/// Decides which clients may use a hub. Register it with <see cref="HubAdmissionExtensions"/>; the hub resolves it from the host's services and keeps
/// the tokens of browsers out of the logs. Without one, every client is admitted.
/// </summary>
/// <remarks>
/// Calls are concurrent. A call that throws, or does not complete within <c>admission-wait</c>, refuses the client, with status 503 for a
/// connection. Health probes and metrics need no admission.
/// </remarks>
public interface IHubAdmission
{
    /// <summary>
    /// Decides whether a client may connect. Called before its WebSocket is accepted, and before the hub returns its lists of networks and hubs.
    /// </summary>
    /// <param name="http">
    /// The request. A browser's token has already been moved from the URL to the <c>Authorization</c> header. Store the client's identity in
    /// <see cref="HttpContext.User"/>; it becomes <see cref="HubVisitor.User"/>.
    /// </param>
    /// <param name="visitor">The client.</param>
    /// <param name="stop">Cancelled when the client disconnects or the call times out.</param>
    ValueTask<HubVerdict> AdmitAsync(HttpContext http, HubVisitor visitor, CancellationToken stop);

    /// <summary>
    /// Decides whether a connected client may enter a network, or name it as its home network. A refused client stays in its current network.
    /// </summary>
    /// <param name="visitor">The client.</param>
    /// <param name="network">The requested network.</param>
    /// <param name="stop">Cancelled when the call times out.</param>
    ValueTask<HubVerdict> AdmitToNetworkAsync(HubVisitor visitor, NetworkName network, CancellationToken stop) => new(HubVerdict.Admitted);
}
