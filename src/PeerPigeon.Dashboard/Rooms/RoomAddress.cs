using PeerPigeon.Dashboard.Pages;

namespace PeerPigeon.Dashboard.Rooms;

/// <summary>The parts of the address <c>rooms/NAME/TAB</c>.</summary>
/// <param name="Tab">Empty for the room's start page.</param>
internal sealed record RoomAddress(string Room, string Tab)
{
    /// <summary>The pages that a room has, by their path.</summary>
    public static readonly IReadOnlyDictionary<string, Type> Tabs = new Dictionary<string, Type>(StringComparer.OrdinalIgnoreCase)
    {
        ["network"] = typeof(NetworkPage),
        ["mesh"] = typeof(MeshPage),
        ["members"] = typeof(MembersPage),
        ["messages"] = typeof(MessagesPage),
        ["queue"] = typeof(QueuePage),
        ["data"] = typeof(DataPage),
        ["log"] = typeof(LogPage),
    };

    public Type Page => Tab.Length == 0 ? typeof(StartPage) : Tabs.GetValueOrDefault(Tab, typeof(NotFoundPage));

    /// <param name="relative">An address below the dashboard's base, which the router has matched with <see cref="RoomPage"/>.</param>
    public static RoomAddress Parse(string relative)
    {
        string[] segments = relative.Split('?', '#')[0].Split('/');
        return new(Uri.UnescapeDataString(segments.ElementAtOrDefault(1) ?? ""), segments.ElementAtOrDefault(2) ?? "");
    }
}
