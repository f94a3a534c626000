namespace PeerPigeon.Hub;

/// <summary>The node type that a peer declares with its capabilities. The values travel between the processes of a cluster.</summary>
internal enum MemberRole
{
    Member = 0,
    Server = 1,
    Leaf = 2,
}
