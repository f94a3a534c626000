using Akka.Actor;

namespace PeerPigeon.Hub.Cluster;

/// <summary>The actor system shuts down to join another hub. A system can join only one cluster, so its owner has to start a new one.</summary>
internal sealed class RejoinReason : CoordinatedShutdown.Reason
{
    public static readonly RejoinReason Instance = new();

    public override int ExitCode => CoordinatedShutdown.ClusterDowningReason.Instance.ExitCode;
}
