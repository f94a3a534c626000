namespace PeerPigeon.Actors.Hosting;

/// <summary>A service that only a host in virtual time has. It replaces what the host would take from the real machine.</summary>
internal interface ISimulatedMachine
{
    /// <summary>For the waits that must not follow a <see cref="TimeProvider"/> of the application, which may stand still.</summary>
    TimeProvider Timers { get; }

    /// <summary>A random id that the seed determines.</summary>
    Guid NewId();

    /// <inheritdoc cref="MeshHost.Create" />
    MeshHost CreateMesh(PeerOptions options, string? room);

    /// <returns>False if there is no such state directory.</returns>
    bool DeleteState(string? path);
}
