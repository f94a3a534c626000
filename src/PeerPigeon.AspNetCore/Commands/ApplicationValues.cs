using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.AspNetCore;

internal static class ApplicationValues
{
    /// <summary>Builds the tree of a raw token for an application's own mesh, such as a decorator, which may inspect it.</summary>
    public static JToken For(this JToken value, IPeerPigeonMesh mesh) => mesh is PeerPigeonMesh ? value : ApplicationJson.ToToken(value);
}
