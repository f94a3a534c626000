namespace PeerPigeon.Actors;

/// <summary>
/// A flag by which child actors know whether they are stopping because an ancestor failed or because the mesh is leaving. Only leaving is announced
/// to neighbours as a goodbye.
/// </summary>
/// <param name="above">The parent actor's flag; null at the root.</param>
internal sealed class FaultMark(FaultMark? above = null)
{
    private volatile bool _isSet;

    public bool IsSet => _isSet || above is { IsSet: true };

    public void Set() => _isSet = true;
}
