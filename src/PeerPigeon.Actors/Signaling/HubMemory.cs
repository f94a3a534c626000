using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Signaling;

/// <summary>The state of the hub connection that survives a restart of the <see cref="SignalingActor"/> or of its parent.</summary>
internal sealed class HubMemory
{
    private int _connections;

    /// <summary>Until this time, a legacy hub may still be cleaning up after the previous connection.</summary>
    public MonotonicTime SettledAt { get; set; }

    /// <summary>The hubs that have replaced <see cref="MeshContext.Hubs"/>; null if none have.</summary>
    public System.Collections.Immutable.ImmutableArray<Uri>? Hubs { get; set; }

    /// <summary>Numbers the next connection, so that late events of an earlier one can be ignored.</summary>
    public int NextConnection() => ++_connections;
}
