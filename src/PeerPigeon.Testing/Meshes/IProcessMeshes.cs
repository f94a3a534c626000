namespace PeerPigeon.TestKit;

/// <summary>The meshes of a <see cref="TestProcess"/>: one for a <see cref="TestPeer"/>, the open rooms for a <see cref="TestService"/>.</summary>
internal interface IProcessMeshes
{
    IReadOnlyList<TestPeer> Peers { get; }

    TimeSpan ClockOffset { get; set; }

    /// <summary>Starts the meshes that the application does not open itself.</summary>
    void Start();

    /// <summary>Stops all meshes cleanly.</summary>
    Task StopAsync();
}
