using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>The spelling of node types in JSON, on the command line and in the dashboard.</summary>
internal static class NodeTypeNames
{
    public static string ToText(this NodeType type) => type switch { NodeType.Server => "server", NodeType.Leaf => "leaf", _ => "member" };

    /// <summary>The node type of this name, in any case; null if there is none.</summary>
    public static NodeType? Parse(string? text) =>
        Enum.GetValues<NodeType>().Where(type => type.ToText().Equals(text, StringComparison.OrdinalIgnoreCase)).Cast<NodeType?>().FirstOrDefault();
}
