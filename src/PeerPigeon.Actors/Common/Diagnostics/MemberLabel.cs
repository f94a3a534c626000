using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>How logs and errors refer to a member. The id is always included, because a name is only a claim.</summary>
internal static class MemberLabel
{
    public static string Of(PeerId id, string? name) => name is null ? id.ToString() : $"{name} ({id})";
}
