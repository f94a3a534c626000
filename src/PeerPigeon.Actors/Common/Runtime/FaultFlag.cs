namespace PeerPigeon.Actors.Common;

/// <summary>
/// A flag by which child actors know whether they are stopping because an ancestor failed or because the mesh is leaving. Only leaving is announced
/// to neighbours as a goodbye.
/// </summary>
/// <param name="parent">The parent actor's flag; null at the root.</param>
internal sealed class FaultFlag(FaultFlag? parent = null)
{
    private volatile bool _isSet;

    public bool IsSet => _isSet || parent is { IsSet: true };

    public void Set() => _isSet = true;
}
