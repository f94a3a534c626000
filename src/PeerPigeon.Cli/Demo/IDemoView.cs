namespace PeerPigeon.Cli.Demo;

/// <summary>Displays the demo: as a terminal table, as plain lines or as JSON Lines.</summary>
internal interface IDemoView : IAsyncDisposable
{
    /// <summary>The hub and the peers have started. This is always the first call; the view observes the peers from here on.</summary>
    /// <param name="hub">The hub's HTTP URL.</param>
    /// <param name="served">Whether the first peer's API is on the hub's port.</param>
    void Ready(string hub, IReadOnlyList<DemoPeer> peers, bool served);

    /// <summary>A step has completed.</summary>
    void OnStep(DemoStep step);

    /// <summary>The scenario has ended.</summary>
    /// <param name="passed">Whether every step passed.</param>
    /// <param name="stays">Whether the peers keep running for interactive use.</param>
    void OnFinished(bool passed, bool stays);
}
