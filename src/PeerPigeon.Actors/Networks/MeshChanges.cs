using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Networks;

/// <summary>
/// Settings that the application has changed and the mesh actor has not applied yet. They are overlaid on the status, so a caller reads its own
/// writes.
/// </summary>
/// <param name="Number">Counts the changes.</param>
/// <param name="Network">The new home network and the number of its change; null if none is pending.</param>
/// <param name="AllowsFallback">The new fallback setting and the number of its change; null if none is pending.</param>
internal sealed record MeshChanges(long Number, (long Number, NetworkName Name)? Network, (long Number, bool Allow)? AllowsFallback)
{
    public static MeshChanges None { get; } = new(0, Network: null, AllowsFallback: null);

    /// <summary>How often the application has set the home network.</summary>
    public long Switches { get; private init; }

    public MeshChanges With(NetworkName network) => this with { Number = Number + 1, Network = (Number + 1, network), Switches = Switches + 1 };

    public MeshChanges With(bool allowsFallback) => this with { Number = Number + 1, AllowsFallback = (Number + 1, allowsFallback) };

    public MeshChanges Without(long number) => this with
    {
        Network = Network?.Number == number ? null : Network,
        AllowsFallback = AllowsFallback?.Number == number ? null : AllowsFallback,
    };

    public MeshStatus Apply(MeshStatus status)
    {
        if (Network is { } network)
            status = status with { NetworkName = network.Name, OriginalNetworkName = network.Name };
        return AllowsFallback is { } allows ? status with { AllowGlobalFallback = allows.Allow } : status;
    }
}
