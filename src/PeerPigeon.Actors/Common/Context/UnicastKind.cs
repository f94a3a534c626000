namespace PeerPigeon.Actors.Common;

/// <summary>The protocols that run between two members.</summary>
internal enum UnicastKind
{
    Record,
    Document,
    Signal,
    Session,
}
