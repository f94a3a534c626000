namespace PeerPigeon.WebRtc;

/// <summary>What would help after an allocation failed.</summary>
internal enum TurnRemedy
{
    /// <summary>Another try later, and later each time.</summary>
    Patience,

    /// <summary>Another try in a minute: somebody else may have left.</summary>
    Room,

    /// <summary>Another user or password: the server would refuse the same again.</summary>
    Credentials,

    /// <summary>Another local port: the server holds an allocation of this one that is not ours to end.</summary>
    AnotherPort,

    /// <summary><see cref="TurnClient.Alternate"/>.</summary>
    AnotherServer,

    /// <summary>A new allocation at once: the old one belongs to an address that we no longer have.</summary>
    AnotherAllocation,
}
