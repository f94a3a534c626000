namespace PeerPigeon.WebRtc;

/// <summary>How to recover after a TURN allocation failed.</summary>
internal enum TurnRemedy
{
    /// <summary>Retry with exponential backoff.</summary>
    RetryWithBackoff,

    /// <summary>Retry in a minute, when the server may have capacity again.</summary>
    WaitForCapacity,

    /// <summary>Another user or password: the server would refuse the same again.</summary>
    Credentials,

    /// <summary>Use another local port: the server holds another user's allocation for this one.</summary>
    AnotherPort,

    /// <summary><see cref="TurnClient.Alternate"/>.</summary>
    AnotherServer,

    /// <summary>A new allocation at once: the old one belongs to an address that we no longer have.</summary>
    AnotherAllocation,
}
