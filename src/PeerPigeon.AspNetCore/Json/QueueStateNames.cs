using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>The states of durable messages, as JSON, the command line and the dashboard spell them.</summary>
internal static class QueueStateNames
{
    /// <summary>The names, in the order of <see cref="QueueState"/>.</summary>
    public static IReadOnlyList<string> All { get; } = ["waiting", "handled", "rejected", "expired", "cancelled", "dead"];

    public static string ToText(this QueueState state) => All[(int)state];

    /// <summary>The state with this name, or null.</summary>
    public static QueueState? Find(string? name) => Enum.GetValues<QueueState>().Cast<QueueState?>().FirstOrDefault(state => state?.ToText() == name);
}
