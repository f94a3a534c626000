using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors;

// The default bodies of these methods do not know the mesh's serializer.
public sealed partial class PeerPigeonMesh
{
    async Task<DhtPutResult> IMeshDht.PutAsync<T>(string key, T value, DhtPutOptions? options, CancellationToken cancellationToken) =>
        await PutAsync(key, OmittedMembers.Track(value, _view.Serializer, ApplicationJson.ToRawToken), options, cancellationToken);

    async Task<SentDirectMessage> IPeerPigeonMesh.SendDirectMessageAsync<T>(
        To to, T content, SendOptions? options, CancellationToken cancellationToken)
    {
        JToken json = ApplicationJson.ToRawToken(content, _view.Serializer);
        return await SendDirectMessageAsync(await _messaging.ResolveAsync(to, cancellationToken), json, options, cancellationToken);
    }
}
