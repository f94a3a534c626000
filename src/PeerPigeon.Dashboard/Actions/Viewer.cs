using PeerPigeon.Protocol;

namespace PeerPigeon.Dashboard.Actions;

/// <summary>What one browser tab knows of a mesh or room, across the dashboard's tabs.</summary>
internal sealed class Viewer
{
    /// <summary>The home network in the last render that the browser has confirmed. Its clicks mean that one.</summary>
    public NetworkName? SeenNetwork { get; set; }

    /// <summary>The number of the last log entry that this viewer has cleared.</summary>
    public long ClearedThrough { get; set; }
}
