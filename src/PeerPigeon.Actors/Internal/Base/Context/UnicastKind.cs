namespace PeerPigeon.Actors.Internal.Base.Context;

/// <summary>The protocols that run between two members.</summary>
internal enum UnicastKind
{
    Record,
    Document,
    Signal,
    Session,
}
