namespace PeerPigeon.Actors;

/// <summary>The part that a peer takes in its network.</summary>
public enum NodeType
{
    /// <summary>An ordinary member. It keeps a few links, forwards messages for others and holds a share of the records.</summary>
    Member,

    /// <summary>A member with a good line, to which leaves link.</summary>
    Server,

    /// <summary>
    /// A peer on a slow or metered line. It links to one or two servers, forwards nothing for others, holds no records, and learns only the
    /// members that it needs.
    /// </summary>
    Leaf,
}
