namespace PeerPigeon.Actors.Common;

/// <summary>Keeps a wrong key in the application's list from moving a room to another network at the next restart.</summary>
internal enum NetworkPin
{
    /// <summary>The state directory is not asked. The application has chosen the network in its own call.</summary>
    None,

    /// <summary>The first start saves the network, and later ones refuse another.</summary>
    Keep,

    /// <summary>The network replaces the saved one.</summary>
    Replace,
}
