using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>The text of the column <see cref="OutboxMessage.Addressee"/>.</summary>
internal static class StoredAddressee
{
    /// <summary>The addressee of an event whose subscribers are not selected yet.</summary>
    public const string Subscribers = "any:subscriber:*";

    /// <summary>That of an event with deliveries. A relay of version 0.7.0 fails such a row, instead of selecting other subscribers.</summary>
    public const string Selected = "subscribers";

    /// <exception cref="MeshException">It is one subscriber.</exception>
    public static string Format(To to, bool isForAll) => to switch
    {
        _ when to == To.Subscribers => Subscribers,
        { IsForSubscribers: true } => throw to.OnlyForQueries(),
        _ when isForAll => $"all:{to.Label}",
        { MemberName: { } name } => $"name:{name}",
        { MemberId: { } id } => $"id:{id.ToLowerCase()}",
        _ => $"any:{to.Label}",
    };

    public static bool IsForSeveral(string text) => text == Subscribers || text.StartsWith("all:", StringComparison.Ordinal);

    public static bool IsWork(string text) => text.StartsWith("any:", StringComparison.Ordinal);

    /// <returns>Null if the text is malformed.</returns>
    public static To? TryParse(string text)
    {
        try
        {
            return Parse(text).To;
        }
        catch (Exception error) when (error is FormatException or MeshException)
        {
            return null;
        }
    }

    /// <exception cref="FormatException">The text is not the result of <see cref="Format"/>.</exception>
    /// <exception cref="MeshException">It has an invalid name, tag or role.</exception>
    public static (To To, bool IsForAll) Parse(string text) => text.Split(':', 2) switch
    {
        [Selected] => (To.Subscribers, false),
        ["name", var name] => (To.Name(name), false),
        ["id", var hex] when PeerId.TryParse(hex, out PeerId id) => (To.Peer(id), false),
        [("any" or "all") and var kind, var label] when To.ParseGroup(label) is var group && group.Label == label => (group, kind == "all"),
        _ => throw new FormatException($"{Labels.Quote(text)} is not an addressee"),
    };
}
