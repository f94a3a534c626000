using PeerPigeon.Actors.Hosting;

namespace PeerPigeon.Actors.Rooms;

/// <summary>Where the rooms of a registry run: in a real actor system, or in a simulation.</summary>
internal interface IRoomEnvironment
{
    /// <summary>Runs the opening and the closing.</summary>
    TaskScheduler Scheduler { get; }

    /// <summary>The services for scoped handlers; null without a host.</summary>
    IServiceProvider? Services { get; }

    /// <summary>Starts a mesh without connecting it. If that fails, it releases what it has acquired.</summary>
    Task<MeshHost> StartAsync(string name, PeerOptions options);

    /// <summary>Drains, leaves and releases a started mesh, as far as its host has not done so. It is called once.</summary>
    Task CloseAsync(string name, MeshHost mesh);

    /// <summary>Deletes the state directory that a room of this name and these options would open.</summary>
    /// <returns>False if there is none.</returns>
    bool DeleteState(string name, PeerOptions options);
}
