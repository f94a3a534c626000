using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

internal static partial class NetworkProtocol
{
    /// <summary>Forwards a command to the network's DHT, keeping the sender.</summary>
    public sealed record ToDht(NetworkName Network, DhtProtocol.ICommand Command) : ICommand, IAwaitsReply;
}
