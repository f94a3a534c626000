using System.Security.Claims;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>A client that requests access to a hub, as seen by an admission check.</summary>
public sealed class HubVisitor
{
    /// <summary>Creates a client that is not authenticated yet.</summary>
    /// <param name="peerId">The peer id that the client claims.</param>
    /// <param name="address">The client's IP address.</param>
    public HubVisitor(PeerId? peerId, string? address)
    {
        PeerId = peerId;
        Address = address;
    }

    /// <summary>The peer id that the client claims, which is not verified; null if it is missing or invalid.</summary>
    public PeerId? PeerId { get; }

    /// <summary>
    /// The client's IP address; null if unknown. Behind a proxy this is the proxy's address, unless the host trusts forwarded headers.
    /// </summary>
    public string? Address { get; }

    /// <summary>The client's identity. It has no claims until the host has authenticated the client.</summary>
    public ClaimsPrincipal User { get; internal set; } = new();
}
