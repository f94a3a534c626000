using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>A client's request to enter a network: the <c>AuthorizationHandlerContext.Resource</c> of the network authorization policy.</summary>
/// <param name="Visitor">The client.</param>
/// <param name="Network">The requested network.</param>
public sealed record HubNetworkVisit(HubVisitor Visitor, NetworkName Network);
