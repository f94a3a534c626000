using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

internal static partial class MeshProtocol
{
    /// <summary>Runs a document storage command.</summary>
    internal sealed record UseStorage(StorageProtocol.ICommand Command) : ICommand
    {
        /// <summary>The home network in which the call began; null for the current one.</summary>
        public NetworkName? Network { get; init; }

        public BucketName Bucket { get; init; } = BucketName.Default;

        /// <summary>Selects a store by id instead, whether or not its name is known and it is still kept.</summary>
        public ulong? BucketId { get; init; }
    }
}
