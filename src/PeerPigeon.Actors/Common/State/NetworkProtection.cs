namespace PeerPigeon.Actors.Common;

/// <summary>What the members of a network share besides its name, from the weakest to the strongest.</summary>
internal enum NetworkProtection
{
    None,

    /// <summary>A <see cref="MeshOptions.NetworkSecret"/>.</summary>
    Secret,

    /// <summary>A <see cref="MeshOptions.NetworkKey"/>, or the keys of a managed network.</summary>
    Key,
}
