using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Another actor's request to read the default bucket. It is answered also if it fails, or the home network has changed.</summary>
/// <param name="Read">Runs on the storage actor, once the documents are loaded.</param>
/// <param name="Failed">Called on any thread.</param>
internal sealed record DocumentRead(NetworkName Network, Action<BucketStore> Read, Action<MeshException> Failed) : IHasPromise, IDeadLetterSuppression
{
    public void Fail(MeshException error) => Failed(error);
}
