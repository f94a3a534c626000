namespace PeerPigeon.Core;

/// <summary>The protocol violations that lower a neighbour's score. Duplicates do not count, because flooding produces them normally.</summary>
internal enum Misbehaviour
{
    /// <summary>A malformed frame.</summary>
    Malformed,

    /// <summary>A frame of another network than its link's.</summary>
    WrongNetwork,

    /// <summary>A frame with an invalid signature. Legacy peers forward frames without checking, so they are not penalized.</summary>
    ForgedSignature,

    /// <summary>An advertised frame that was not delivered on request. Does not apply to legacy peers.</summary>
    BrokenPromise,
}

/// <summary>How a neighbour is treated, based on its score.</summary>
internal enum Standing
{
    /// <summary>No restrictions.</summary>
    Good,

    /// <summary>Graylisted: the link stays open, but its gossip is neither accepted nor requested.</summary>
    Silenced,

    /// <summary>Banned: the link is closed, and new links are refused for a while.</summary>
    Refused,
}
