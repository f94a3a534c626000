using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>A value from a user, and the results of the one pass over it.</summary>
/// <param name="Text">The value as the user has spelled it.</param>
/// <param name="Normal">Its normal form; absent if it is nested too deeply for a frame.</param>
/// <param name="HasInfinity">Whether a number is beyond the range of a double.</param>
internal readonly record struct CheckedJson(RawJson Text, RawJson Normal, bool HasInfinity)
{
    /// <param name="normalizer">It has visited the text.</param>
    public static CheckedJson Of(RawJson text, ref JsonNormalizer normalizer)
    {
        RawJson normal = normalizer.Finish(text);
        return new(text, normalizer.Depth <= JsonNormalizer.MaxDepth ? normal : default, normalizer.HasInfinity);
    }

    /// <summary>A token that only passes the value to the mesh, which then need not walk it again.</summary>
    public JToken ToContent() => JsonChildren.IsContainer(Normal) ? RawTokens.OfNormal(Normal) : RawTokens.Of(Text);
}
