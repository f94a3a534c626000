using System.Net;
using System.Security.Cryptography;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Cli.Roster;

/// <summary>Finds out what answers at a hub's URL before an admin signs it. The probe sends no token, because the URL may be mistyped.</summary>
internal static class HubProbe
{
    /// <returns>Null if the server opens a WebSocket or asks for a token, as a hub does.</returns>
    public static async Task<Failure?> RunAsync(Uri hub, CancellationToken stop)
    {
        using WebSocketSignalingConnector connector = new();
        try
        {
            PeerId id = PeerId.FromBytes(RandomNumberGenerator.GetBytes(PeerId.ByteLength));
            ISignalingConnection connection = await connector.ConnectAsync(HubAddress.WithoutToken(hub), id, stop);
            connection.Close("Client disconnect");
            return null;
        }
        catch (SignalingException refused)
        {
            return HttpFault.StatusOf(refused) switch
            {
                HttpStatusCode.Unauthorized => null,

                // A hub, or a proxy in front of one, can answer in these ways too.
                null or HttpStatusCode.Forbidden or HttpStatusCode.ProxyAuthenticationRequired or HttpStatusCode.TooManyRequests
                    or >= HttpStatusCode.InternalServerError => new(Printable.Of(refused.Message), IsOtherServer: false),
                _ => new(Printable.Of(refused.Message), IsOtherServer: true),
            };
        }
    }

    /// <param name="Message">Names the URL and the cause.</param>
    /// <param name="IsOtherServer">Whether a web server that is not a hub has answered.</param>
    internal sealed record Failure(string Message, bool IsOtherServer);
}
