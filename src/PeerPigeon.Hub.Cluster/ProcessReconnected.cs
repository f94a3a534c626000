using Akka.Actor;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Event: another process has become reachable. Messages sent to it meanwhile may be lost, so subscribers resend their state.</summary>
internal sealed record ProcessReconnected(Address Address);
