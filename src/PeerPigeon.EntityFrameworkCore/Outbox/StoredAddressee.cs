using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The text of the column <see cref="OutboxMessage.Addressee"/>.</summary>
internal static class StoredAddressee
{
    public static string Format(To to, bool isForAll) => isForAll ? $"all:{to.Label}"
        : to.MemberName is { } name ? $"name:{name}"
        : to.MemberId is { } id ? $"id:{id.ToLowerCase()}"
        : $"any:{to.Label}";

    public static bool IsWork(string text) => text.StartsWith("any:", StringComparison.Ordinal);

    /// <exception cref="FormatException">The text is not the result of <see cref="Format"/>.</exception>
    /// <exception cref="MeshException">It has an invalid name, tag or role.</exception>
    public static (To To, bool IsForAll) Parse(string text) => text.Split(':', 2) switch
    {
        ["name", var name] => (To.Name(name), false),
        ["id", var hex] when PeerId.TryParse(hex, out PeerId id) => (To.Peer(id), false),
        [("any" or "all") and var kind, var label] when To.ParseGroup(label) is var group && group.Label == label => (group, kind == "all"),
        _ => throw new FormatException($"{Labels.Quote(text)} is not an addressee"),
    };
}
