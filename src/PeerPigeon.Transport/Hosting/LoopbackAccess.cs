namespace PeerPigeon.Transport;

/// <summary>
/// A marker service with which a host's dashboard serves local browsers without a token in every environment. The tool registers it for a peer
/// that listens only on loopback.
/// </summary>
internal sealed class LoopbackAccess;
