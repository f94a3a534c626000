namespace PeerPigeon.WebRtc;

/// <summary>A TURN server on which the last allocation failed. It holds no user name, so it may appear in a status.</summary>
/// <param name="RefusesCredentials">Whether the cause is the user name or the password.</param>
/// <param name="IsProvided">Whether it is one of <see cref="ProvidedServers"/>.</param>
internal sealed record TurnFault(IceServerAddress Server, bool RefusesCredentials, bool IsProvided);
