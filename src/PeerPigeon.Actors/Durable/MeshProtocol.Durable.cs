using PeerPigeon.Actors.Durable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

internal static partial class MeshProtocol
{
    /// <summary>Runs a command about durable messages.</summary>
    internal sealed record UseQueues(DurableProtocol.IQueueCommand Command) : ICommand
    {
        /// <summary>The home network in which the call began; null for the current one.</summary>
        public NetworkName? Network { get; init; }
    }
}
